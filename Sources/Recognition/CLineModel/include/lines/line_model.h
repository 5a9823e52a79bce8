// The line model of `--quality best`: a PP-OCR recognition network, run by ONNX Runtime. CLineModel.h loads and frees it.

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
    static constexpr int height = 48;
    // Narrower lines give no frame. Memory grows with the width, so callers should split lines long before the maximum.
    static constexpr int minimum_width = 16;
    static constexpr int maximum_width = 8000;

    // UTF-8, by class. The first is the CTC blank (""), the last the space.
    std::vector<std::string> characters;
    // Why the last `run` failed.
    std::string error;

    // Reads `height` rows of `width` grey pixels without gaps, 255 being white. Does not throw.
    bool run(const uint8_t *grey, int width, LineFrames &frames);

    std::shared_ptr<void> session;
    std::string input_name, output_name;
};
