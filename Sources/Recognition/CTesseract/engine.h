// What is behind the handle of an engine, and what every recognition with it needs.

#pragma once

#include <tesseract/baseapi.h>
#include <tesseract/ocrclass.h>

#include <algorithm>
#include <ctime>
#include <new>
#include <stdexcept>

#include "CTesseract.h"
#include "images/guarded.h"

struct ocr_engine {
    tesseract::TessBaseAPI api;
    int model_mode = tesseract::PSM_SINGLE_BLOCK;
};

namespace ocr {

struct Timeout : std::runtime_error {
    Timeout() : std::runtime_error("no time is left") {}
};

// Ends a recognition when its thread has had so much processor time, however busy the machine is. Tesseract asks between words.
class ProcessorMonitor : public tesseract::ETEXT_DESC {
public:
    explicit ProcessorMonitor(int milliseconds) : end(now() + std::max(milliseconds, 1) * 1'000'000LL) {
        cancel = [](void *monitor, int) { return static_cast<ProcessorMonitor *>(monitor)->deadline_exceeded(); };
        cancel_this = this;
    }

    bool deadline_exceeded() const { return now() > end; }

    // Recognises the image that `api` has. Throws Timeout and std::runtime_error.
    void recognise(tesseract::TessBaseAPI &api) {
        if (api.Recognize(this) == 0) return;
        if (deadline_exceeded()) throw Timeout();
        throw std::runtime_error("Tesseract gave up on the page");
    }

private:
    long long end;

    static long long now() {
        timespec time{};
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
        return time.tv_sec * 1'000'000'000LL + time.tv_nsec;
    }
};

// Clears whatever a job before may have left behind: variables stick to a handle, and so do learnt words.
void prepare(tesseract::TessBaseAPI &api, int resolution, tesseract::PageSegMode mode, bool has_local_thresholds = false);

// Runs `body` and turns what it throws into a status, with a text in `error`.
template <typename Body> ocr_status status_of(const Body &body, char *error = nullptr, size_t capacity = 0) {
    try {
        body();
        return OCR_STATUS_DONE;
    } catch (const Timeout &) {
        return OCR_STATUS_TIMEOUT;
    } catch (const std::bad_alloc &) {
        return OCR_STATUS_OUT_OF_MEMORY;
    } catch (...) {
        // For the text of the same exception.
        guarded([] { throw; }, error, capacity);
        return OCR_STATUS_FAILED;
    }
}

}  // namespace ocr
