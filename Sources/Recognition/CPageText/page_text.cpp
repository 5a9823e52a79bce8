// Keeps the layout of a page's words consistent.

#include "text/page_text.h"

#include <algorithm>
#include <cmath>

#include "text/letters.h"

using namespace ocr;

namespace {

// A line of prose in a column has more characters.
constexpr int longest_cell = 24;

template <typename Item, typename Test> void erase_where(std::vector<Item> &items, const Test &test) {
    items.erase(std::remove_if(items.begin(), items.end(), test), items.end());
}

// Applies `move_box` to every box of a page, and `move_line` to every line.
template <typename MoveBox, typename MoveLine> void move_all(PageText &text, const MoveBox &move_box, const MoveLine &move_line) {
    for (Block &block : text.blocks) {
        move_box(block.box);
        for (Paragraph &paragraph : block.has_words() ? block.paragraphs : block.placeholders) {
            move_box(paragraph.box);
            for (Line &line : paragraph.lines) {
                move_box(line.box);
                move_line(line);
                for (Word &word : line.words) {
                    move_box(word.box);
                    for (Detail &detail : word.details) move_box(detail.box);
                }
            }
        }
    }
}

void tidy_block(Block &block) {
    block.placeholders.clear();
    for (Paragraph &paragraph : block.paragraphs) erase_where(paragraph.lines, [](const Line &line) { return line.words.empty(); });
    erase_where(block.paragraphs, [](const Paragraph &paragraph) { return paragraph.lines.empty(); });
    int row = 0, row_before = 0;
    bool is_first = true;
    for (Paragraph &paragraph : block.paragraphs) {
        if (paragraph.row != row_before) row += 1;
        row_before = paragraph.row;
        paragraph.row = row;
        for (Line &line : paragraph.lines) {
            line.box = box_around(line.words);
            block.box = is_first ? line.box : block.box.united(line.box);
            is_first = false;
        }
    }
}

}  // namespace

void PageText::tidy() {
    is_verbatim = false;
    for (Block &block : blocks) tidy_block(block);
    erase_where(blocks, [](const Block &block) { return block.has_words() && block.paragraphs.empty(); });
}

void PageText::scale(double x, double y) {
    if (x == 1 && y == 1) return;
    const auto scale_box = [&](Rectangle &box) { box = Rectangle::around({box.left * x, box.top * y}, {box.right * x, box.bottom * y}); };
    move_all(*this, scale_box, [&](Line &line) {
        for (Point *point : {&line.from, &line.to}) *point = {point->x * x, point->y * y};
        for (double *size : {&line.height, &line.descenders, &line.ascenders}) *size *= y;
    });
}

void PageText::move(const std::function<Point(Point)> &moved) {
    const auto move_box = [&](Rectangle &box) {
        const double left = box.left, top = box.top, right = box.right, bottom = box.bottom;
        box = Rectangle::around(moved({left, top}), moved({right, bottom})).united(Rectangle::around(moved({left, bottom}), moved({right, top})));
    };
    move_all(*this, move_box, [&](Line &line) {
        line.from = moved(line.from);
        line.to = moved(line.to);
    });
}

void PageText::insert(Block block) {
    const Rectangle box = block.box;
    const auto is_lower = [&](const Block &other) { return other.has_words() && other.box.middle().y > box.middle().y; };
    const auto shares_column = [&](const Block &other) { return other.box.left < box.right && other.box.right > box.left; };
    auto place = std::find_if(blocks.begin(), blocks.end(), [&](const Block &other) { return is_lower(other) && shares_column(other); });
    if (place == blocks.end()) {
        // Behind the last block that is above it, or beside it to its left.
        place = std::find_if(blocks.rbegin(), blocks.rend(), [&](const Block &other) {
            return other.has_words() && (!is_lower(other) || (other.box.top < box.bottom && other.box.right <= box.left));
        }).base();
    }
    blocks.insert(place, std::move(block));
}

Block ocr::block_of(Line line) {
    Block block;
    block.box = line.box = box_around(line.words);
    block.paragraphs.emplace_back().lines.push_back(std::move(line));
    return block;
}

std::string ocr::joined(const std::vector<Word> &words) {
    std::string text;
    for (const Word &word : words) text += (text.empty() ? "" : " ") + word.text;
    return text;
}

Rectangle ocr::box_around(const std::vector<Word> &words) {
    Rectangle box = words.at(0).box;
    for (const Word &word : words) box = box.united(word.box);
    return box;
}

void Sureness::add(const std::vector<Word> &words) {
    for (const Word &word : words) {
        const int count = character_count(word.text);
        characters += count;
        confidence_sum += static_cast<double>(word.confidence) * count;
    }
}

Sureness ocr::sureness(const std::vector<Word> &words) {
    Sureness result;
    result.add(words);
    return result;
}

Sureness ocr::sureness(const PageText &text) {
    Sureness result;
    text.each_line([&](const Line &line, const Block &) { result.add(line.words); });
    return result;
}

int ocr::torn_character_count(const PageText &text) {
    std::vector<const Line *> lines;
    text.each_line([&](const Line &line, const Block &block) {
        if (block.kind == Block::Kind::text && line.is_level() && sureness(line.words).score() > 0) lines.push_back(&line);
    });
    int count = 0;
    for (const Line *line : lines) {
        const int characters = sureness(line->words).characters;
        const auto is_beside = [&](const Line *other) {
            return (other->box.right <= line->box.left || other->box.left >= line->box.right)
                && 2 * std::fabs(other->box.middle().y - line->box.middle().y) < std::min(line->height, other->height);
        };
        if (characters <= longest_cell && std::any_of(lines.begin(), lines.end(), is_beside)) count += characters;
    }
    return count;
}
