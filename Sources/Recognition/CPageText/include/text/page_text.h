// The words of a page with their layout, independent of Tesseract's handle, so that they can be changed before the outputs
// are written. Functions throw std::bad_alloc.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "text/frame.h"

namespace ocr {

struct Word {
    std::string text;
    // 0...100.
    float confidence = 0;
    Rectangle box;
    // Spaces between this word and the one before it.
    int spaces = 1;
    bool is_right_to_left = false;
    // A number, or a word of the model's dictionary.
    bool is_known = false;
    // Text of a PDF, which needs no place in its text layer.
    bool is_typeset = false;
};

struct Line {
    // The baseline, in the direction in which the line runs on the page.
    Point from, to;
    // From the deepest descender to the highest ascender, and the parts of that below and above the small letters.
    double height = 0, descenders = 0, ascenders = 0;
    // Counterclockwise: 0, 90, 180 or 270.
    int degrees = 0;
    // Its characters stand one below the other.
    bool is_vertical_script = false;
    Rectangle box;
    // In reading order.
    std::vector<Word> words;
    // As in `ocr_line`.
    int rank = -1;

    bool is_level() const { return degrees == 0 && !is_vertical_script; }
    // The baseline of a level line at `x`.
    double baseline_at(double x) const { return from.y + slope() * (x - from.x); }
    double slope() const { return to.x > from.x ? (to.y - from.y) / (to.x - from.x) : 0; }
};

// A paragraph, or a cell of a table.
struct Paragraph {
    std::vector<Line> lines;
    std::string language;
    // Of a cell, from 1.
    int row = 0, column = 0;
};

struct Block {
    enum class Kind { text, table, picture, separator };

    Kind kind = Kind::text;
    Rectangle box;
    // The cells of a table are in the order of their rows and columns. Empty ones are left out.
    std::vector<Paragraph> paragraphs;
    int column_count = 0;
    // From 1 in reading order, on a page that is set in columns; else 0.
    int region = 0;
};

struct PageText {
    std::vector<Block> blocks;

    // Calls `visit(line, block)` for each line in reading order.
    template <typename Visit> void each_line(const Visit &visit) { visit_lines(*this, visit); }
    template <typename Visit> void each_line(const Visit &visit) const { visit_lines(*this, visit); }

    // Removes what has no words, numbers the rows of tables without gaps, and fits all boxes around the words.
    void tidy();
    // Multiplies all coordinates.
    void scale(double x, double y);
    // Maps all coordinates. A box becomes the one around its mapped corners.
    void move(const std::function<Point(Point)> &moved);
    // Adds a block before the first one that begins below it and overlaps it horizontally, or else by its height alone.
    void insert(Block block);

  private:
    template <typename Self, typename Visit> static void visit_lines(Self &self, const Visit &visit) {
        for (auto &block : self.blocks) {
            for (auto &paragraph : block.paragraphs) {
                for (auto &line : paragraph.lines) visit(line, block);
            }
        }
    }
};

// A block of one line.
Block block_of(Line line);

// Words, separated by one space.
std::string joined(const std::vector<Word> &words);
// The smallest box around one or more words.
Rectangle box_around(const std::vector<Word> &words);

// How well words were read.
struct Sureness {
    int characters = 0;
    double confidence_sum = 0;

    void add(const std::vector<Word> &words);
    // Mean confidence of the characters, 0...100; 0 where there is none.
    double confidence() const { return characters > 0 ? confidence_sum / characters : 0; }
    // Sure characters less unsure ones, each by how much it is either. It compares readings that differ in length.
    double score() const { return confidence_sum / 50 - characters; }
};

Sureness sureness(const std::vector<Word> &words);
Sureness sureness(const PageText &text);

// Characters in short lines that share their baseline with another line: cells that have been separated from their row.
int torn_character_count(const PageText &text);

}  // namespace ocr
