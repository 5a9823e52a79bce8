// Lengths are in capital heights (`Ink::size`).

#include "column_reading.h"

#include <functional>

using namespace ocr;

namespace {

// A dash stands for the name above it in a directory.
constexpr double shortest_dash = 0.6;
// Of a line's own letters, above and below its baseline. Lines that touch share pieces.
constexpr double ascent = 1.2, descent = 0.4;
// Larger letters are scaled by their own height.
constexpr double heading_size = 1.4;
// Of the lines that are read side by side. Tesseract misjudges the height of a short line's letters.
constexpr double strip_length = 70;
// Lines that are so many times further apart than usual have a paragraph's end between them.
constexpr double paragraph_pitch = 1.4;

Snippet snippet_of(const Row &row, const std::vector<Piece> &tall_pieces, double usual_size, const Ink &ink) {
    Phrase line;
    for (const Phrase &phrase : row.phrases) {
        for (const Piece &piece : phrase.pieces) line.add(piece);
    }
    const double own = line.letter_height(), baseline = line.baseline();
    const double size = own > heading_size * ink.size ? std::min(own, 2.5 * ink.size) : usual_size;
    const auto extend = [&](const Area &piece) { std::tie(line.left, line.right) = std::pair{std::min(line.left, piece.left), std::max(line.right, piece.right)}; };
    for (const Piece &filler : row.fillers) {
        if (filler.width() >= shortest_dash * ink.size) extend(filler);
    }
    for (const Piece &piece : tall_pieces) {
        if (piece.top < baseline - size / 2 && piece.bottom > baseline - size / 4) extend(piece);
    }
    line.top = std::max(line.top, baseline - ascent * size);
    line.bottom = std::min(line.bottom, baseline + descent * size);
    return Snippet::of(line, size, ink);
}

Block paragraphs_of(std::vector<Line> lines, const std::string &language) {
    std::vector<double> pitches;
    for (size_t index = 1; index < lines.size(); index++) pitches.push_back(lines[index].from.y - lines[index - 1].from.y);
    const double usual = quantile(pitches, 0.5);
    Block block;
    for (size_t index = 0; index < lines.size(); index++) {
        if (index == 0 || pitches[index - 1] > paragraph_pitch * usual) block.paragraphs.push_back({{}, language, 0, 0});
        block.paragraphs.back().lines.push_back(std::move(lines[index]));
    }
    return block;
}

}  // namespace

bool ocr::reread_column(PageText &text, ocr_survey &survey, int region, const Area &body, StripReader &reader) {
    const Ink &ink = survey.ink;
    std::vector<Rectangle> tables;
    for (const Block &block : text.blocks) {
        if (block.kind == Block::Kind::table) tables.push_back(block.box);
    }
    const auto is_inside = [&](Point on_page) {
        const Point level = ink.level(on_page);
        return body.contains(level) && survey.regions.at(level) == region
            && std::none_of(tables.begin(), tables.end(), [&](const Rectangle &table) { return table.contains(on_page); });
    };
    std::vector<Piece> pieces, tall_pieces;
    for (const Piece &piece : ink.pieces) {
        // A region may end within a line, which belongs to the one that has its middle.
        const Point middle = piece.box.middle();
        if (!is_inside({middle.x, middle.y - ink.size}) && !is_inside(middle) && !is_inside({middle.x, middle.y + ink.size})) continue;
        pieces.push_back(piece);
        if (piece.height() > (ascent + descent) * ink.size && piece.width() > ink.size / 3) tall_pieces.push_back(piece);
    }
    std::vector<Line> lines;
    std::vector<Band> bands;
    Sureness fresh, replaced;
    std::vector<Row> rows = rows_of(pieces, ink);
    const auto is_outside = [&](const Row &row) { return !is_inside(ink.on_page({row.phrases[0].middle().x, row.middle})); };
    rows.erase(std::remove_if(rows.begin(), rows.end(), is_outside), rows.end());
    const double size = quantile(rows, 0.5, [](const Row &row) { return row.phrases[0].letter_height(); });
    for (auto row = rows.begin(); row != rows.end();) {
        std::vector<Snippet> snippets;
        for (double length = 0; row != rows.end() && length < strip_length * ink.size; ++row) {
            length += snippets.emplace_back(snippet_of(*row, tall_pieces, std::max(size, 0.8 * ink.size), ink)).band.length;
        }
        std::vector<Line> read = reader.read(survey.grey(), snippets);
        for (size_t index = 0; index < read.size(); index++) {
            drop_remains(read[index].words);
            if (read[index].words.empty()) continue;
            fresh.add(read[index].words);
            bands.push_back(snippets[index].band);
            lines.push_back(std::move(read[index]));
        }
    }
    // Headlines are too large for rows, and lines that gave no words now may have had some.
    const auto is_reread = [&](const Word &word) {
        const Point middle = ink.level(word.box.middle());
        return std::any_of(bands.begin(), bands.end(), [&](const Band &band) {
            const double top = ink.level(band.origin).y;
            return middle.y >= top && middle.y <= top + band.height && is_inside(ink.on_page({middle.x, top + band.height / 2}));
        });
    };
    PageText rest = text;
    std::string language;
    // The block that loses the most words gives its place.
    std::pair<long, long> most{0, 0};
    for (Block &block : rest.blocks) {
        long lost = 0;
        for (Paragraph &paragraph : block.paragraphs) {
            for (Line &line : paragraph.lines) {
                const auto first = std::stable_partition(line.words.begin(), line.words.end(), std::not_fn(is_reread));
                if (first != line.words.end()) language = paragraph.language;
                replaced.add({first, line.words.end()});
                lost += line.words.end() - first;
                line.words.erase(first, line.words.end());
            }
        }
        most = std::max(most, {lost, &block - rest.blocks.data() + 1});
    }
    if (lines.empty() || fresh.score() < replaced.score()) return false;
    rest.blocks.insert(rest.blocks.begin() + most.second, paragraphs_of(std::move(lines), language));
    rest.tidy();
    text = std::move(rest);
    return true;
}
