// The lines of a page, handed to Swift and taken back with other words. No exception leaves the C functions.

#include <tesseract/pageiterator.h>

#include <climits>
#include <tuple>

#include "../engine.h"
#include "../reading/completion.h"
#include "../recognised_text.h"
#include "../settings.h"
#include "cells.h"
#include "indents.h"
#include "layout/ink.h"
#include "layout/unread_ink.h"

using namespace ocr;

namespace {

// Of the height of a typeset word's box.
constexpr double descender_share = 0.22;
// From this resolution on, a page's layout is found at half its size, for half the cost.
constexpr int least_halved_resolution = 240;
// Lines that are so many times further apart than usual in their block have a paragraph's end between them.
constexpr double paragraph_pitch = 1.3;

Rectangle rectangle(const ocr_box &box) { return {box.left, box.top, box.right, box.bottom}; }
ocr_box box_of(const Rectangle &box) { return {box.left, box.top, box.right, box.bottom}; }

Line line_at(const tesseract::PageIterator &place) {
    Line line = line_outline(place);
    line.height = line.box.height();
    line.is_vertical_script = place.BlockType() == tesseract::PT_VERTICAL_TEXT;
    return line;
}

// Without words Tesseract also begins paragraphs after short lines, so only its indents and wide gaps count, unless the
// proposals are certain.
Block with_paragraphs(const std::vector<std::pair<Line, bool>> &lines, bool are_certain = false) {
    std::vector<double> pitches;
    for (size_t index = 1; index < lines.size(); index++) pitches.push_back(lines[index].first.from.y - lines[index - 1].first.from.y);
    const double usual = quantile(pitches, 0.25);
    Block block;
    for (size_t index = 0; index < lines.size(); index++) {
        const auto &[line, is_proposed] = lines[index];
        if (index == 0 || pitches[index - 1] > paragraph_pitch * usual
            || (is_proposed && (are_certain || 2 * std::abs(line.box.left - lines[index - 1].first.box.left) > line.height))) {
            block.paragraphs.emplace_back();
        }
        block.paragraphs.back().lines.push_back(line);
    }
    return block;
}

PageText lines_of(tesseract::TessBaseAPI &api) {
    PageText text;
    const std::unique_ptr<tesseract::PageIterator> place(api.AnalyseLayout());
    if (place == nullptr) return text;
    // With whether Tesseract begins a paragraph there.
    std::vector<std::vector<std::pair<Line, bool>>> blocks;
    do {
        if (place->Empty(tesseract::RIL_TEXTLINE) || !PTIsTextType(place->BlockType())) continue;
        if (blocks.empty() || place->IsAtBeginningOf(tesseract::RIL_BLOCK)) blocks.emplace_back();
        blocks.back().emplace_back(line_at(*place), place->IsAtBeginningOf(tesseract::RIL_PARA));
    } while (place->Next(tesseract::RIL_TEXTLINE));
    for (const auto &lines : blocks) text.blocks.push_back(with_paragraphs(lines));
    return text;
}

// Lays the baseline along words that rise or fall steadily by more than their height.
void follow_slant(Line &line) {
    const Point first = line.words.front().box.middle(), last = line.words.back().box.middle();
    if (std::abs(last.y - first.y) >= std::abs(last.x - first.x)) return;
    const double slope = (last.y - first.y) / (last.x - first.x);
    const auto middle_at = [&](double x) { return first.y + slope * (x - first.x); };
    std::vector<double> heights;
    double deviation = 0;
    for (const Word &word : line.words) {
        heights.push_back(word.box.height() - std::abs(slope) * word.box.width());
        deviation = std::max(deviation, std::abs(word.box.middle().y - middle_at(word.box.middle().x)));
    }
    const double height = quantile(heights, 0.5);
    if (line.words.size() < 3 || std::abs(last.y - first.y) < height || 4 * deviation >= height) return;
    line.height = height;
    line.descenders = line.ascenders = descender_share * height;
    for (Point *end : {&line.from, &line.to}) end->y = middle_at(end->x) + height / 2 - line.descenders;
}

int quarter_turns_of(const Line &line) { return line.is_vertical_script ? 1 : (360 - line.degrees) / 90 % 4; }

bool has_only_typeset(const Line &line) {
    return std::all_of(line.words.begin(), line.words.end(), [](const Word &word) { return word.is_typeset; });
}

// A line takes its measures from its words if it is new or turned anew, or if it has or had only typeset words.
void fill(Line &line, const ocr_line &given, bool is_new) {
    is_new = is_new || given.quarter_turns != quarter_turns_of(line) || (!line.words.empty() && has_only_typeset(line));
    std::vector<Word> words;
    for (const ocr_word *word = given.words; word != given.words + given.word_count; word++) {
        words.push_back({word->text, word->confidence, rectangle(word->box), word->spaces, word->is_right_to_left, false, word->is_typeset});
    }
    line.words = std::move(words);
    line.rank = given.rank;
    const bool is_typeset = has_only_typeset(line);
    if (line.words.empty() || !(is_new || is_typeset)) return;
    const Rectangle box = box_around(line.words);
    line.degrees = (360 - 90 * given.quarter_turns) % 360;
    line.is_vertical_script = false;
    line.height = std::min(box.height(), given.quarter_turns % 2 == 1 ? box.width() : box.height());
    line.descenders = line.ascenders = descender_share * line.height;
    const double left = box.left, top = box.top, right = box.right, bottom = box.bottom, inset = line.descenders;
    const std::pair<Point, Point> baselines[] = {
        {{left, bottom - inset}, {right, bottom - inset}}, {{left + inset, top}, {left + inset, bottom}},
        {{right, top + inset}, {left, top + inset}}, {{right - inset, bottom}, {right - inset, top}}};
    // A text layer, which has no typeset words, is written along the baseline.
    std::tie(line.from, line.to) = baselines[is_typeset ? 0 : given.quarter_turns & 3];
    if (given.quarter_turns == 0) follow_slant(line);
}

// Whether a line stands above another, or before it in the same row.
bool precedes(const Line &one, const Line &other) {
    const Point own = one.box.middle(), next = other.box.middle();
    if (4 * std::abs(own.y - next.y) > other.box.height()) return own.y < next.y;
    const bool is_right_to_left = std::any_of(other.words.begin(), other.words.end(), [](const Word &word) { return word.is_right_to_left; });
    return is_right_to_left ? own.x > next.x : own.x < next.x;
}

// Puts a level line between those of the block in which it lies. False where it lies in none.
bool join(PageText &text, const Line &line) {
    const Point middle = line.box.middle();
    for (Block &block : text.blocks) {
        if (block.kind != Block::Kind::text || block.paragraphs.empty()) continue;
        Rectangle box = block.paragraphs[0].lines[0].box;
        std::vector<Line> *lines = &block.paragraphs[0].lines;
        size_t place = 0;
        for (Paragraph &paragraph : block.paragraphs) {
            for (size_t index = 0; index < paragraph.lines.size(); index++) {
                box = box.united(paragraph.lines[index].box);
                if (precedes(paragraph.lines[index], line)) std::tie(lines, place) = std::pair{&paragraph.lines, index + 1};
            }
        }
        if (!box.contains(middle)) continue;
        lines->insert(lines->begin() + static_cast<long>(place), line);
        return true;
    }
    return false;
}

// The lines of a block that has only level typeset ones, each with whether it begins a paragraph; else none.
std::vector<std::pair<Line, bool>> typeset_lines(const Block &block) {
    std::vector<std::pair<Line, bool>> lines;
    for (const Paragraph &paragraph : block.paragraphs) {
        for (const Line &line : paragraph.lines) {
            if (block.kind != Block::Kind::text || !line.is_level() || !has_only_typeset(line)) return {};
            lines.emplace_back(line, &line == &paragraph.lines[0]);
        }
    }
    return lines;
}

void replace(Block &block, const std::vector<std::pair<Line, bool>> &lines, bool are_certain) {
    PageText own{{with_paragraphs(lines, are_certain)}};
    own.tidy();
    own.blocks[0].region = block.region;
    block = std::move(own.blocks[0]);
}

// Gives a block these lines from top to bottom. False, and nothing changes, if they are in that order or two share a row.
bool rebuild(Block &block, std::vector<std::pair<Line, bool>> lines) {
    const auto is_higher = [](const auto &one, const auto &other) { return one.first.from.y < other.first.from.y; };
    const auto shares_row = [](const auto &upper, const auto &lower) { return 2 * (lower.first.from.y - upper.first.from.y) < upper.first.height; };
    if (std::is_sorted(lines.begin(), lines.end(), is_higher)) return false;
    std::stable_sort(lines.begin(), lines.end(), is_higher);
    if (std::adjacent_find(lines.begin(), lines.end(), shares_row) != lines.end()) return false;
    replace(block, lines, false);
    return true;
}

// Layout analysis takes the line of a drop capital out of its order, or out of its block. Lines are sorted again, and a later
// block that lies among the lines of an earlier one, or just above them, joins it.
void untangle(PageText &text) {
    for (auto first = text.blocks.begin(); first != text.blocks.end(); ++first) {
        rebuild(*first, typeset_lines(*first));
        for (auto second = first + 1; second != text.blocks.end(); ++second) {
            const Rectangle a = first->box, b = second->box;
            const int shared = std::min(a.right, b.right) - std::max(a.left, b.left);
            if (2 * shared < std::max(a.width(), b.width()) || b.top >= a.bottom) continue;
            std::vector<std::pair<Line, bool>> lines = typeset_lines(*first);
            const std::vector<std::pair<Line, bool>> others = typeset_lines(*second);
            if (lines.empty() || others.empty() || a.top - b.bottom > lines[0].first.height) continue;
            lines.insert(lines.end(), others.begin(), others.end());
            if (rebuild(*first, std::move(lines))) second = text.blocks.erase(second) - 1;
        }
    }
}

// A block without a rank stays behind the one before it.
void sort_by_rank(PageText &text) {
    std::vector<std::pair<int, Block>> ranked;
    for (Block &block : text.blocks) {
        int least = INT_MAX;
        for (const Paragraph &paragraph : block.paragraphs) {
            for (const Line &line : paragraph.lines) least = line.rank >= 0 ? std::min(least, line.rank) : least;
        }
        ranked.emplace_back(least < INT_MAX ? least : ranked.empty() ? -1 : ranked.back().first, std::move(block));
    }
    std::stable_sort(ranked.begin(), ranked.end(), [](const auto &a, const auto &b) { return a.first < b.first; });
    for (size_t index = 0; index < ranked.size(); index++) text.blocks[index] = std::move(ranked[index].second);
}

PageText with_lines(const PageText &recognised, const ocr_line *next, const ocr_line *end) {
    PageText text = recognised;
    text.each_line([&](Line &line, Block &) {
        if (next != end) fill(line, *next++, false);
    });
    for (size_t index = 0; index < text.blocks.size(); index++) {
        if (text.blocks[index].kind == Block::Kind::table) fill_empty_cells(text.blocks[index], recognised.blocks[index]);
    }
    // Lines that may join no block cross the page, so that their heights on it do not give their order.
    PageText added, crossing;
    for (bool has_joined = false; next != end; next++) {
        Line line;
        line.box = rectangle(next->box);
        fill(line, *next, true);
        std::vector<Block> &blocks = (next->may_join ? added : crossing).blocks;
        const bool begins_block = next->begins_block || has_joined || blocks.empty() || next->may_join != next[-1].may_join;
        has_joined = next->may_join && line.is_level() && join(text, line);
        if (has_joined) continue;
        if (begins_block) blocks.emplace_back().paragraphs.emplace_back();
        blocks.back().paragraphs[0].lines.push_back(std::move(line));
    }
    text.tidy();
    // Without a layout, the added lines are all there is, and their indents and gaps give the paragraphs.
    for (size_t index = 0; text.blocks.empty() && index < added.blocks.size(); index++) {
        std::vector<std::pair<Line, bool>> lines;
        for (const Line &line : added.blocks[index].paragraphs[0].lines) lines.emplace_back(line, !lines.empty() && span_of(line).first - span_of(lines.back().first).first > line.height / 2);
        if (lines[0].first.is_level()) added.blocks[index] = with_paragraphs(lines);
    }
    added.tidy();
    for (Block &block : added.blocks) text.insert(std::move(block));
    untangle(text);
    for (Block &block : text.blocks) {
        std::vector<std::pair<Line, bool>> lines = typeset_lines(block);
        if (follow_hanging_indents(lines)) replace(block, lines, true);
    }
    crossing.tidy();
    for (Block &block : crossing.blocks) text.insert(std::move(block));
    sort_by_rank(text);
    return text;
}

}  // namespace

extern "C" {

void ocr_engine_analyse(ocr_engine *engine, const ocr_image *image, const ocr_request *request, ocr_page *page) {
    *page = ocr_page{};
    Pix *pix = reinterpret_cast<Pix *>(const_cast<ocr_image *>(image));
    const auto analyse = [&] {
        const int resolution = request->resolution > 0 ? request->resolution : pixGetYRes(pix);
        if (engine == nullptr) {
            page->resolution = resolution;
            page->layout = new ocr_layout{{}, {request->number, pixGetWidth(pix), pixGetHeight(pix), resolution}, false, {}, {}};
            return;
        }
        const int factor = resolution >= least_halved_resolution && pixGetDepth(pix) == 8 && std::min(pixGetWidth(pix), pixGetHeight(pix)) > 1 ? 2 : 1;
        prepare(engine->api, resolution / factor, static_cast<tesseract::PageSegMode>(request->mode));
        const Variables variables(engine->api, request->variables);
        // Looking for a fixed pitch serves only to cut words.
        const Variables proportional(engine->api, "textord_all_prop=1");
        engine->api.SetImage(owned(factor == 2 ? pixScaleAreaMap2(pix) : pixClone(pix)).get());
        PageText text = lines_of(engine->api);
        text.scale(factor, factor);
        page->resolution = resolution > 0 ? resolution : engine->api.GetSourceYResolution();
        engine->api.Clear();
        page->layout = new ocr_layout{std::move(text), {request->number, pixGetWidth(pix), pixGetHeight(pix), page->resolution}, false, {}, {}};
    };
    page->status = status_of(analyse, page->error, sizeof page->error);
}

const ocr_line *ocr_page_lines(ocr_page *page, size_t *count) {
    ocr_layout &layout = *page->layout;
    const ocr_status status = status_of([&] {
        layout.words.clear();
        layout.lines.clear();
        layout.lines.reserve(1);
        layout.text.each_line([&](const Line &line, const Block &block) {
            std::vector<ocr_word> &words = layout.words.emplace_back();
            for (const Word &word : line.words) {
                words.push_back({word.text.c_str(), box_of(word.box), word.confidence, word.spaces, word.is_right_to_left, word.is_typeset});
            }
            const int turns = quarter_turns_of(line);
            const int table = block.kind == Block::Kind::table ? static_cast<int>(&block - layout.text.blocks.data()) + 1 : 0;
            layout.lines.push_back({box_of(line.box), turns, line.baseline_at(0), line.slope(), line.height, false, false, -1, table, words.data(), words.size(), 0, 0, 0});
        });
        auto line = layout.lines.begin();
        int paragraph = 0;
        for (const Block &block : layout.text.blocks) {
            for (const Paragraph &cell : block.paragraphs) {
                paragraph++;
                for (size_t left = cell.lines.size(); left > 0; left--, ++line) {
                    line->row = cell.row;
                    line->column = cell.column;
                    line->paragraph = paragraph;
                }
            }
        }
    });
    *count = status == OCR_STATUS_DONE ? layout.lines.size() : 0;
    return status == OCR_STATUS_DONE ? layout.lines.data() : nullptr;
}

ocr_status ocr_page_replace_lines(
    ocr_page *page, const ocr_request *request, const ocr_line *lines, size_t count, const ocr_image *image, bool is_layer_only) {
    return status_of([&] {
        PageText text = with_lines(page->layout->text, lines, lines + count);
        if (is_layer_only) {
            char *operators = copied(layer(text, Frame(request->file, 1, 1)));
            std::free(page->layer);
            page->layer = operators;
            return;
        }
        page->layout->text = std::move(text);
        write_outputs(*request, *page);
        if (image == nullptr || page->word_count == 0) return;
        Pix *pix = reinterpret_cast<Pix *>(const_cast<ocr_image *>(image));
        const PixOwner black = owned(pixGetDepth(pix) == 1 ? pixConvertTo1(pix, 128) : pixConvertTo1Adaptive(pix));
        page->has_ink = has_unread_letters(black.get(), page->layout->text);
    });
}

}  // extern "C"
