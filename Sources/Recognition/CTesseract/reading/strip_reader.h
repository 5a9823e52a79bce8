// Reads lines and table rows that our own layout analysis has found, with Tesseract.

#pragma once

#include "../engine.h"
#include "../settings.h"
#include "layout/band.h"
#include "layout/rows.h"

namespace ocr {

// A piece of text that is to be read.
struct Snippet {
    Band band;
    // Its baseline below the band's upper edge, and the height of its capitals, in pixels of the page.
    double baseline = 0, size = 0;

    // A level phrase whose capitals are `size` high.
    static Snippet of(const Phrase &phrase, double size, const Ink &ink);
    // An area that holds one line, to be read after `quarter_turns` (0...3) clockwise.
    static Snippet turned(const Area &area, int quarter_turns, const Ink &ink);
};

class StripReader {
  public:
    // Prepares `api` for single lines. The job's variables must be set after this.
    StripReader(tesseract::TessBaseAPI &api, ProcessorMonitor &monitor, bool mends_fraktur);
    ~StripReader() { api.Clear(); }

    // Reads snippets of `grey` side by side as one line: a cell of one letter is misread alone. Gives a line for each, with boxes
    // on the page. `is_raw` bypasses Tesseract's line finding, which drops some ink as noise.
    // Throws Timeout, std::runtime_error and std::bad_alloc.
    std::vector<Line> read(Pix *grey, const std::vector<Snippet> &snippets, bool is_raw = false);

  private:
    std::vector<Line> read_apart(Pix *grey, const std::vector<Snippet> &snippets, bool is_raw, int gap);

    tesseract::TessBaseAPI &api;
    ProcessorMonitor &monitor;
    bool mends_fraktur;
};

// Calls `body` with a reader for a request, as `status_of` does.
template <typename Body> ocr_status with_reader(ocr_engine &engine, const ocr_request &request, bool is_fraktur, const Body &body) {
    return status_of([&] {
        ProcessorMonitor monitor(request.deadline_milliseconds);
        StripReader reader(engine.api, monitor, is_fraktur);
        const Variables variables(engine.api, request.variables);
        body(reader);
    });
}

// Removes the signs that are read for what is left of rules and leaders.
void drop_remains(std::vector<Word> &words);

}  // namespace ocr
