// Runs a PP-OCR recognition export (input N×3×48×W, output N×T×C) through ONNX Runtime's C API. The library is loaded at
// run time, so building needs neither it nor its header. No exception leaves this file.

#include "lines/line_model.h"

#include <dlfcn.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <stdexcept>

namespace {

// Positions in OrtApi, a table of functions to which releases only append.
enum Function {
    GetErrorMessage = 2,
    CreateEnv = 3,
    DisableTelemetryEvents = 6,
    CreateSessionFromArray = 8,
    Run = 9,
    CreateSessionOptions = 10,
    DisableMemPattern = 17,
    DisableCpuMemArena = 19,
    SetIntraOpNumThreads = 24,
    SetInterOpNumThreads = 25,
    SessionGetInputName = 36,
    SessionGetOutputName = 37,
    CreateTensorAsOrtValue = 48,
    GetTensorMutableData = 51,
    GetTensorElementType = 60,
    GetDimensionsCount = 61,
    GetDimensions = 62,
    GetTensorTypeAndShape = 65,
    AllocatorFree = 76,
    GetAllocatorWithDefaultOptions = 78,
    ReleaseStatus = 93,
    ReleaseSession = 95,
    ReleaseValue = 96,
    ReleaseTensorTypeAndShapeInfo = 99,
    ReleaseSessionOptions = 100,
    SessionGetModelMetadata = 111,
    ModelMetadataLookupCustomMetadataMap = 116,
    ReleaseModelMetadata = 118,
};

constexpr uint32_t api_version = 17;
constexpr int log_only_fatal = 4;
constexpr int float_element = 1;
constexpr int colour_count = 3;

struct ApiBase {
    void *const *(*api)(uint32_t version);
    const char *(*version)();
};

// Set once by `ocr_line_runtime_load`, and kept until the process exits.
struct {
    void *const *api = nullptr;
    void *environment = nullptr;
    void *allocator = nullptr;
    const char *version = nullptr;
} runtime;

// The arguments must have the types of the function's parameters.
template <typename Result, typename... Arguments> Result call(Function function, Arguments... arguments) {
    return reinterpret_cast<Result (*)(Arguments...)>(runtime.api[function])(arguments...);
}

// Calls a function that returns a status, and throws its message.
template <typename... Arguments> void check(Function function, Arguments... arguments) {
    void *status = call<void *>(function, arguments...);
    if (status == nullptr) return;
    const std::runtime_error error(call<const char *>(GetErrorMessage, status));
    call<void>(ReleaseStatus, status);
    throw error;
}

// The object that `function` returns in its last parameter.
template <typename... Arguments> std::shared_ptr<void> make(Function function, Function release, Arguments... arguments) {
    void *object = nullptr;
    check(function, arguments..., &object);
    return {object, [release](void *object) { call<void>(release, object); }};
}

// The string that `function` returns in its last parameter; "" for none.
template <typename... Arguments> std::string text(Function function, Arguments... arguments) {
    char *allocated = nullptr;
    check(function, arguments..., &allocated);
    if (allocated == nullptr) return "";
    std::string copy = allocated;
    check(AllocatorFree, runtime.allocator, allocated);
    return copy;
}

float *values_of(const std::shared_ptr<void> &tensor) {
    float *values = nullptr;
    check(GetTensorMutableData, tensor.get(), &values);
    return values;
}

void infer(const ocr_line_model &model, const uint8_t *grey, int width, LineFrames &frames) {
    if (width < model.minimum_width || width > model.maximum_width) {
        throw std::runtime_error("a line of " + std::to_string(width) + " columns is outside the supported range");
    }
    const int64_t input_shape[] = {1, colour_count, model.height, width};
    const auto input = make(CreateTensorAsOrtValue, ReleaseValue, runtime.allocator, input_shape, size_t{4}, float_element);
    const size_t pixel_count = size_t{ocr_line_model::height} * width;
    float *planes = values_of(input);
    std::transform(grey, grey + pixel_count, planes, [](uint8_t value) { return value / 127.5f - 1; });
    for (int colour = 1; colour < colour_count; colour++) std::copy_n(planes, pixel_count, planes + colour * pixel_count);

    const char *input_name = model.input_name.c_str(), *output_name = model.output_name.c_str();
    void *input_value = input.get(), *no_options = nullptr;
    const auto output = make(
        Run, ReleaseValue, model.session.get(), no_options, &input_name, &input_value, size_t{1}, &output_name, size_t{1});

    const auto description = make(GetTensorTypeAndShape, ReleaseTensorTypeAndShapeInfo, output.get());
    int element = 0;
    size_t rank = 0;
    int64_t shape[3] = {};
    check(GetTensorElementType, description.get(), &element);
    check(GetDimensionsCount, description.get(), &rank);
    if (rank == 3) check(GetDimensions, description.get(), shape, rank);
    if (element != float_element || shape[0] != 1 || shape[1] < 1 || shape[1] > width) {
        throw std::runtime_error("it is not a PP-OCR recognition model");
    }
    if (static_cast<size_t>(shape[2]) != model.characters.size()) {
        throw std::runtime_error(
            "it has " + std::to_string(shape[2]) + " classes, but its character list gives " +
            std::to_string(model.characters.size()));
    }
    frames.count = static_cast<int>(shape[1]);
    frames.classes = static_cast<int>(shape[2]);
    frames.probabilities = {output, values_of(output)};
}

std::unique_ptr<ocr_line_model> create(const uint8_t *bytes, size_t byte_count, const char *characters) {
    if (runtime.version == nullptr) throw std::runtime_error("ONNX Runtime is not loaded");
    const auto options = make(CreateSessionOptions, ReleaseSessionOptions);
    check(SetIntraOpNumThreads, options.get(), 1);
    check(SetInterOpNumThreads, options.get(), 1);
    // Every line has another width. An arena and memory patterns would keep buffers for all of them.
    check(DisableMemPattern, options.get());
    check(DisableCpuMemArena, options.get());

    auto model = std::make_unique<ocr_line_model>();
    model->session = make(CreateSessionFromArray, ReleaseSession, runtime.environment, bytes, byte_count, options.get());
    void *session = model->session.get();
    model->input_name = text(SessionGetInputName, session, size_t{0}, runtime.allocator);
    model->output_name = text(SessionGetOutputName, session, size_t{0}, runtime.allocator);

    const auto metadata = make(SessionGetModelMetadata, ReleaseModelMetadata, session);
    std::istringstream list(
        characters != nullptr ? characters
                              : text(ModelMetadataLookupCustomMetadataMap, metadata.get(), runtime.allocator, "character"));
    model->characters = {""};
    for (std::string character; std::getline(list, character);) model->characters.push_back(character);
    if (model->characters.size() == 1) throw std::runtime_error("it has no character list; inference.yml is missing");
    model->characters.push_back(" ");

    // A model of another kind, or with another model's characters, fails here instead of on some page.
    const std::vector<uint8_t> blank(model->height * model->minimum_width, 255);
    LineFrames frames;
    infer(*model, blank.data(), model->minimum_width, frames);
    return model;
}

void load(const char *path) {
    // The library reads this as it loads, before the API can be told.
    setenv("ORT_DISABLE_TELEMETRY", "1", 1);
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    if (library == nullptr) throw std::runtime_error(dlerror());
    const auto entry = reinterpret_cast<const ApiBase *(*)()>(dlsym(library, "OrtGetApiBase"));
    if (entry == nullptr) throw std::runtime_error(std::string(path) + " is not ONNX Runtime");
    runtime.api = entry()->api(api_version);
    if (runtime.api == nullptr) throw std::runtime_error(std::string(path) + " is older than ONNX Runtime 1.17");
    check(CreateEnv, log_only_fatal, "lines", &runtime.environment);
    check(DisableTelemetryEvents, runtime.environment);
    check(GetAllocatorWithDefaultOptions, &runtime.allocator);
    runtime.version = entry()->version();
}

}  // namespace

bool ocr_line_model::run(const uint8_t *grey, int width, LineFrames &frames) {
    try {
        infer(*this, grey, width, frames);
        return true;
    } catch (const std::exception &exception) {
        error = exception.what();
        return false;
    }
}

extern "C" {

bool ocr_line_runtime_load(const char *path, char *error, size_t capacity) {
    // A second attempt inside the sandbox would fail for another reason, and hide the real one.
    static const std::string failure = [path]() -> std::string {
        try {
            load(path);
            return "";
        } catch (const std::exception &exception) {
            return exception.what();
        }
    }();
    std::snprintf(error, capacity, "%s", failure.c_str());
    return runtime.version != nullptr;
}

const char *ocr_line_runtime_version(void) { return runtime.version; }

ocr_line_model *ocr_line_model_create(
    const uint8_t *bytes, size_t byte_count, const char *characters, char *error, size_t capacity) {
    try {
        return create(bytes, byte_count, characters).release();
    } catch (const std::exception &exception) {
        std::snprintf(error, capacity, "%s", exception.what());
        return nullptr;
    }
}

void ocr_line_model_free(ocr_line_model *model) { delete model; }

bool ocr_line_model_read(ocr_line_model *model, const uint8_t *grey, int width, char *text, size_t capacity) {
    LineFrames frames;
    if (!model->run(grey, width, frames)) {
        std::snprintf(text, capacity, "%s", model->error.c_str());
        return false;
    }
    std::string reading;
    ptrdiff_t previous = 0;
    for (int index = 0; index < frames.count; index++) {
        const float *frame = frames.frame(index);
        const ptrdiff_t likeliest = std::max_element(frame, frame + frames.classes) - frame;
        if (likeliest != previous) reading += model->characters[likeliest];
        previous = likeliest;
    }
    std::snprintf(text, capacity, "%s", reading.c_str());
    return true;
}

}  // extern "C"
