// A line recogniser or a line detector, run by ONNX Runtime. CLineModel.h loads and frees it.

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "CLineModel.h"

// The network's output for one line: for each frame, from left to right, the probability of each class.
struct LineFrames {
    int count = 0;
    int classes = 0;
    // count × classes, frame by frame. They stay in the runtime's tensor, which has several megabytes for a long line.
    std::shared_ptr<const float> probabilities;

    const float *frame(int index) const { return probabilities.get() + static_cast<size_t>(index) * classes; }
};

struct ocr_line_model {
    // Narrower lines give no frame. Memory grows with the width, so callers should split lines long before the maximum.
    static constexpr int minimum_width = 16;
    static constexpr int maximum_width = 8000;

    // Pixels of the blank image that a model is tried on.
    static constexpr int tested_side = 64;

    // Of its input: the rows, the planes, and the values of black and white.
    int height = 0, colour_count = 0;
    float black = 0, white = 0;
    // UTF-8, by class. The first is the CTC blank (""). A detector has none.
    std::vector<std::string> characters;
    // Why the last `run` failed.
    std::string error;

    // The output of `ocr_line_model_run`.
    LineFrames latest;

    bool is_detector() const { return characters.empty(); }
    // Reads `rows` rows of `width` grey pixels without gaps, 255 being white. Does not throw.
    bool run(const uint8_t *grey, int width, int rows, LineFrames &frames);

    std::shared_ptr<void> session;
    std::string input_name, output_name;
};
