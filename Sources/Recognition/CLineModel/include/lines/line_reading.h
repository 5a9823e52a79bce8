// What the line model reads in a band of the page. Functions throw std::runtime_error and std::bad_alloc.

#pragma once

#include "layout/band.h"
#include "lines/line_model.h"

namespace ocr {

// The line model, restricted to Latin script: other scripts would only add look-alikes.
class LineNetwork {
  public:
    explicit LineNetwork(ocr_line_model &model);

    // By class. The first is the CTC blank, and the last the space.
    const std::u32string &alphabet() const { return characters; }
    // The probability of each class of `alphabet`, frame by frame. `pitch` is the mean width of a character on the page.
    std::vector<float> frames(Pix *grey, const Band &band, double pitch);

  private:
    ocr_line_model &model;
    std::vector<int> classes;
    std::u32string characters;
};

// Positions count the characters of `text`.
class LineReading {
  public:
    LineReading(LineNetwork &network, Pix *grey, const Band &band, double pitch);

    // May be respelled, character for character.
    std::u32string text;

    // The words in `begin..<end`, with boxes on the page and confidences on Tesseract's scale.
    std::vector<Word> words(size_t begin, size_t end) const;
    // The mean and the least probability of the characters in `begin..<end`; 0 where there is none.
    std::pair<double, double> probabilities(size_t begin, size_t end) const;
    // The logarithm of the probability that `other` stands in the place of `begin..<end`.
    double likelihood(const std::u32string &other, size_t begin, size_t end) const;

  private:
    struct Character {
        double probability = 0;
        size_t frame = 0;
    };

    const std::u32string &alphabet;
    Band band;
    std::vector<float> frames;
    size_t frame_count = 0;
    std::vector<Character> characters;
};

// The confidence of a word of `LineReading::words` where Tesseract has read the same. Two engines seldom make the same mistake.
float confirmed_confidence(float own);

}  // namespace ocr
