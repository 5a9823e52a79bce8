// Decodes the frames of a CTC network greedily, and scores other readings by the forward algorithm.

#include "lines/line_reading.h"

#include <cmath>
#include <stdexcept>

#include "text/letters.h"

using namespace ocr;

namespace {

// Columns of the network's input for a character, and for a frame. The cost grows with the width, and so does memory.
constexpr double character_columns = 12, usual_height = 48;
constexpr int frame_columns = 8, least_frames = 4, frame_limit = 250;
// The network leaves out spaces readily: one is set where its probability reaches this, or a half before punctuation.
constexpr float space_probability = 0.15f;

bool is_latin(char32_t code) { return code < 0x180 || std::u32string(U"ȘșȚț–—‘’“”„†‡•…‰€™").find(code) != std::u32string::npos; }

// Words whose weakest character has this probability are right about as often as words that Tesseract gives this confidence.
float on_tesseract_scale(double weakest) { return static_cast<float>(90 * weakest * weakest); }

}  // namespace

float ocr::confirmed_confidence(float own) { return 20 + 75 * std::sqrt(own / 90); }

LineNetwork::LineNetwork(ocr_line_model &model) : model(model) {
    int space = 0;
    for (size_t index = 0; index < model.characters.size(); index++) {
        const std::u32string codes = decoded(model.characters[index]);
        if (codes == U" ") space = static_cast<int>(index);
        if (index > 0 && !(codes.size() == 1 && codes[0] > ' ' && is_latin(codes[0]))) continue;
        classes.push_back(static_cast<int>(index));
        characters += index == 0 ? U'\0' : codes[0];
    }
    classes.push_back(space);
    characters += U' ';
}

std::vector<float> LineNetwork::frames(Pix *grey, const Band &band, double pitch) {
    const double natural = model.height / band.height;
    const double scale = std::clamp(character_columns * model.height / usual_height / pitch, 0.45 * natural, 1.2 * natural);
    const int width = frame_columns * std::clamp(static_cast<int>(std::lround(band.length * scale / frame_columns)), least_frames, frame_limit);
    LineFrames output;
    if (!model.run(band.pixels(grey, width, model.height).data(), width, model.height, output)) {
        throw std::runtime_error("the line model failed: " + model.error);
    }
    std::vector<float> result;
    result.reserve(output.count * classes.size());
    for (int frame = 0; frame < output.count; frame++) {
        const float *all = output.frame(frame);
        float sum = 1e-20f;
        for (const int index : classes) sum += all[index];
        for (const int index : classes) result.push_back(all[index] / sum);
    }
    return result;
}

LineReading::LineReading(LineNetwork &network, Pix *grey, const Band &band, double pitch)
    : alphabet(network.alphabet()), band(band), frames(network.frames(grey, band, pitch)), frame_count(frames.size() / alphabet.size()) {
    const size_t space = alphabet.size() - 1;
    size_t before = 0;
    Character gap;
    for (size_t frame = 0; frame < frame_count; frame++) {
        const float *all = &frames[frame * alphabet.size()];
        const auto best = static_cast<size_t>(std::max_element(all, all + alphabet.size()) - all);
        if (best != 0 && best != space && best == before) {
            characters.back().probability = std::max<double>(characters.back().probability, all[best]);
        } else if (best != 0 && best != space) {
            if (!text.empty() && gap.probability > (is_letter(alphabet[best]) ? space_probability : 0.5f)) {
                text += U' ';
                characters.push_back(gap);
            }
            text += alphabet[best];
            characters.push_back({all[best], frame});
            gap = {};
        } else if (all[space] > gap.probability) {
            gap = {all[space], frame};
        }
        before = best;
    }
}

std::vector<Word> LineReading::words(size_t begin, size_t end) const {
    std::vector<Word> result;
    const double step = band.length / static_cast<double>(frame_count);
    for (size_t first = begin, last = 0; first < end; first = last + 1) {
        last = std::min(text.find(U' ', first), end);
        if (last == first) continue;
        const double left = (static_cast<double>(characters[first].frame) - 0.5) * step;
        const double right = (static_cast<double>(characters[last - 1].frame) + 1.5) * step;
        const Area area{std::max(left, 0.0), 0.07 * band.height, std::min(right, band.length), 0.93 * band.height};
        result.push_back({encoded(text.substr(first, last - first)), on_tesseract_scale(probabilities(first, last).second), band.box(area)});
        result.back().is_from_line_model = true;
    }
    return result;
}

std::pair<double, double> LineReading::probabilities(size_t begin, size_t end) const {
    double sum = 0, count = 0, least = 1;
    for (size_t index = begin; index < end; index++) {
        if (text[index] == U' ') continue;
        sum += characters[index].probability;
        count += 1;
        least = std::min(least, characters[index].probability);
    }
    return count > 0 ? std::pair{sum / count, least} : std::pair{0.0, 0.0};
}

double LineReading::likelihood(const std::u32string &other, size_t begin, size_t end) const {
    // Blanks alternate with the characters; one that the model lacks counts as a blank.
    std::vector<size_t> states(2 * other.size() + 1);
    for (size_t index = 0; index < other.size(); index++) {
        const size_t found = alphabet.find(other[index]);
        states[2 * index + 1] = found == std::u32string::npos ? 0 : found;
    }
    std::vector<double> paths(states.size());
    paths[0] = 1;
    const size_t last_frame = end < characters.size() ? characters[end].frame + 1 : frame_count;
    for (size_t frame = begin > 0 ? characters[begin - 1].frame : 0; frame < last_frame; frame++) {
        const float *all = &frames[frame * alphabet.size()];
        for (size_t state = states.size(); state-- > 0;) {
            double sum = paths[state] + (state > 0 ? paths[state - 1] : 0);
            if (state > 1 && states[state] != states[state - 2]) sum += paths[state - 2];
            // Spaces before and behind the text are free.
            const bool is_outside = state == 0 || state + 1 == states.size();
            paths[state] = sum * (all[states[state]] + 1e-6 + (is_outside ? all[alphabet.size() - 1] : 0));
        }
    }
    return std::log(paths.back() + (paths.size() > 1 ? paths[paths.size() - 2] : 0) + 1e-300);
}
