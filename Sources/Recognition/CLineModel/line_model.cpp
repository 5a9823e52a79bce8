// Runs a CTC line recogniser or a PP-OCR line detector (input N×C×H×W) through ONNX Runtime's C API. The library is loaded at
// run time, so building needs neither it nor its header. No exception leaves this file.

#include "lines/line_model.h"

#include <dlfcn.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <numeric>
#include <sstream>
#include <stdexcept>

#include "images/guarded.h"

#ifdef __SSE__
#include <xmmintrin.h>
#endif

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
    SessionGetInputTypeInfo = 33,
    SessionGetInputName = 36,
    SessionGetOutputName = 37,
    CreateTensorAsOrtValue = 48,
    GetTensorMutableData = 51,
    CastTypeInfoToTensorInfo = 55,
    GetTensorElementType = 60,
    GetDimensionsCount = 61,
    GetDimensions = 62,
    GetTensorTypeAndShape = 65,
    AllocatorFree = 76,
    GetAllocatorWithDefaultOptions = 78,
    ReleaseStatus = 93,
    ReleaseSession = 95,
    ReleaseValue = 96,
    ReleaseTypeInfo = 98,
    ReleaseTensorTypeAndShapeInfo = 99,
    ReleaseSessionOptions = 100,
    SessionGetModelMetadata = 111,
    ModelMetadataLookupCustomMetadataMap = 116,
    ReleaseModelMetadata = 118,
};

constexpr uint32_t api_version = 17;
constexpr int log_only_fatal = 4;
constexpr int float_element = 1;
// Rows of a recogniser's input: that of PP-OCR, which is assumed if the model does not say, and the greatest.
constexpr int usual_height = 48, height_limit = 256;
// The mean and the deviation of each colour in ImageNet, on which the detector was trained.
constexpr float colour_means[] = {0.485f, 0.456f, 0.406f}, colour_deviations[] = {0.229f, 0.224f, 0.225f};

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

// The sizes of a tensor's dimensions, which are negative where they vary.
std::vector<int64_t> shape_of(const void *description) {
    int element = 0;
    size_t rank = 0;
    check(GetTensorElementType, description, &element);
    check(GetDimensionsCount, description, &rank);
    if (element != float_element) throw std::runtime_error("its tensors are not of 32-bit floats");
    std::vector<int64_t> shape(rank);
    check(GetDimensions, description, shape.data(), rank);
    return shape;
}

// Brings a recogniser's output into frames of probabilities, whichever way it has them.
void to_frames(const ocr_line_model &model, const std::vector<int64_t> &sizes, LineFrames &frames) {
    const auto classes = static_cast<int64_t>(model.characters.size());
    const auto count = std::accumulate(sizes.begin(), sizes.end(), int64_t{1}, std::multiplies<>());
    // A list that has the space itself gives one class less.
    const auto is_class_count = [&](int64_t size) { return size == classes || size == classes - 1; };
    const auto found = std::find_if(sizes.rbegin(), sizes.rend(), is_class_count);
    if (found == sizes.rend() || count == 0) {
        throw std::runtime_error(
            "it has " + std::to_string(sizes.empty() ? 0 : sizes.back()) + " classes, but its character list gives " + std::to_string(classes));
    }
    frames.classes = static_cast<int>(*found);
    frames.count = static_cast<int>(count / *found);
    const float *given = frames.probabilities.get();
    const bool is_by_frame = std::all_of(sizes.rbegin(), found, [](int64_t size) { return size == 1; });
    const auto first_sum = std::accumulate(given, given + frames.classes, 0.0f);
    if (is_by_frame && std::fabs(first_sum - 1) < 0.01f && *std::min_element(given, given + frames.classes) >= 0) return;
    const auto copy = std::make_shared<std::vector<float>>(static_cast<size_t>(count));
    for (int frame = 0; frame < frames.count; frame++) {
        float *row = copy->data() + static_cast<ptrdiff_t>(frame) * frames.classes, *end = row + frames.classes;
        for (ptrdiff_t index = 0; index < frames.classes; index++) {
            row[index] = given[is_by_frame ? frame * static_cast<ptrdiff_t>(frames.classes) + index : index * frames.count + frame];
        }
        const auto [least, greatest] = std::minmax_element(row, end);
        if (const float peak = *greatest; *least < 0 || peak > 1) std::transform(row, end, row, [&](float value) { return std::exp(value - peak); });
        const float sum = std::accumulate(row, end, 1e-20f);
        std::transform(row, end, row, [&](float value) { return value / sum; });
    }
    frames.probabilities = {copy, copy->data()};
}

// Treats denormal numbers as zero while it lives. They make the detector four times slower on Intel processors. The
// runtime's own option would change Tesseract's arithmetic too.
struct WithoutDenormals {
#ifdef __SSE__
    static constexpr unsigned flush_to_zero = 0x8000, denormals_are_zero = 0x40;
    const unsigned before = _mm_getcsr();
    WithoutDenormals() { _mm_setcsr(before | flush_to_zero | denormals_are_zero); }
    ~WithoutDenormals() { _mm_setcsr(before); }
#endif
};

void infer(const ocr_line_model &model, const uint8_t *grey, int width, int height, LineFrames &frames) {
    if (width < model.minimum_width || width > model.maximum_width) {
        throw std::runtime_error("a line of " + std::to_string(width) + " columns is outside the supported range");
    }
    const int64_t input_shape[] = {1, model.colour_count, height, width};
    const auto input = make(CreateTensorAsOrtValue, ReleaseValue, runtime.allocator, input_shape, size_t{4}, float_element);
    const size_t pixel_count = static_cast<size_t>(height) * width;
    for (int colour = 0; colour < model.colour_count; colour++) {
        const float black = model.is_detector() ? -colour_means[colour] / colour_deviations[colour] : model.black;
        const float white = model.is_detector() ? black + 1 / colour_deviations[colour] : model.white;
        const float half = (white - black) / 2;
        std::transform(grey, grey + pixel_count, values_of(input) + colour * pixel_count, [&](uint8_t value) { return value / 127.5f * half + black; });
    }

    [[maybe_unused]] const WithoutDenormals mode;
    const char *input_name = model.input_name.c_str(), *output_name = model.output_name.c_str();
    void *input_value = input.get(), *no_options = nullptr;
    const auto output = make(
        Run, ReleaseValue, model.session.get(), no_options, &input_name, &input_value, size_t{1}, &output_name, size_t{1});

    const std::vector<int64_t> sizes = shape_of(make(GetTensorTypeAndShape, ReleaseTensorTypeAndShapeInfo, output.get()).get());
    frames.probabilities = {output, values_of(output)};
    if (!model.is_detector()) return to_frames(model, sizes, frames);
    if (sizes != std::vector<int64_t>{1, 1, height, width}) throw std::runtime_error("it is not a PP-OCR detection model");
    frames.count = height;
    frames.classes = width;
}

std::unique_ptr<ocr_line_model> create(const uint8_t *bytes, size_t byte_count, const char *characters, bool is_detector) {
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

    const auto type = make(SessionGetInputTypeInfo, ReleaseTypeInfo, session, size_t{0});
    const void *description = nullptr;
    check(CastTypeInfoToTensorInfo, type.get(), &description);
    const std::vector<int64_t> shape = description != nullptr ? shape_of(description) : std::vector<int64_t>();
    if (shape.size() != 4 || shape[2] > height_limit) throw std::runtime_error("its input is not N×C×H×W with at most 256 rows");
    model->colour_count = shape[1] == 1 ? 1 : 3;
    model->height = shape[2] > 0 ? static_cast<int>(shape[2]) : is_detector ? ocr_line_model::tested_side : usual_height;

    const auto metadata = make(SessionGetModelMetadata, ReleaseModelMetadata, session);
    const auto entry = [&](const char *key) { return text(ModelMetadataLookupCustomMetadataMap, metadata.get(), runtime.allocator, key); };
    if (!is_detector) {
        std::istringstream(entry("black_and_white") + " -1 1") >> model->black >> model->white;
        std::istringstream list(characters != nullptr ? characters : entry("character"));
        model->characters = {""};
        for (std::string character; std::getline(list, character);) model->characters.push_back(character);
        if (model->characters.size() == 1) throw std::runtime_error("it has no character list; inference.yml is missing");
        model->characters.push_back(" ");
    }

    // A model of another kind, or with another model's characters, fails here instead of on some page.
    const std::vector<uint8_t> blank(static_cast<size_t>(model->height) * ocr_line_model::tested_side, 255);
    LineFrames frames;
    infer(*model, blank.data(), ocr_line_model::tested_side, model->height, frames);
    if (is_detector) return model;
    model->characters.resize(frames.classes);
    if (std::count(model->characters.begin(), model->characters.end(), " ") == 0) {
        throw std::runtime_error(
            "it has " + std::to_string(frames.classes) + " classes, but its character list gives " + std::to_string(frames.classes + 1));
    }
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

bool ocr_line_model::run(const uint8_t *grey, int width, int rows, LineFrames &frames) {
    try {
        infer(*this, grey, width, rows, frames);
        return true;
    } catch (const std::exception &exception) {
        error = exception.what();
        return false;
    }
}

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
    const uint8_t *bytes, size_t byte_count, const char *characters, bool is_detector, char *error, size_t capacity) {
    return ocr::guarded([&] { return create(bytes, byte_count, characters, is_detector).release(); }, error, capacity);
}

void ocr_line_model_free(ocr_line_model *model) { delete model; }

int ocr_line_model_height(const ocr_line_model *model) { return model->height; }

const char *ocr_line_model_character(const ocr_line_model *model, size_t index) {
    return index < model->characters.size() ? model->characters[index].c_str() : nullptr;
}

ocr_network_output ocr_line_model_run(ocr_line_model *model, const uint8_t *grey, int width, int height) {
    model->latest = {};
    if (!model->run(grey, width, height, model->latest)) return {nullptr, 0, 0, model->error.c_str()};
    return {model->latest.probabilities.get(), model->latest.count, model->latest.classes, nullptr};
}
