// The words of a page with their layout, independent of Tesseract's handle, so that further passes can change them
// before Swift reads them. Functions throw std::bad_alloc.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "text/geometry.h"

namespace ocr {

// As `Word.Detail` in Swift.
struct Detail {
    enum class Kind { character, symbol, timestep, choices, choice };

    Kind kind;
    std::string text = {};
    float confidence = 0;
    Rectangle box = {};
};

struct Word {
    std::string text;
    // 0...100.
    float confidence = 0;
    Rectangle box;
    // Spaces between this word and the one before it.
    int spaces = 1;
    bool is_left_to_right = false, is_right_to_left = false;
    bool is_from_line_model = false;
    // Empty where it is that of the paragraph.
    std::string language = {};
    int point_size = -1;
    std::vector<Detail> details = {};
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
    // Spaces before its first word.
    int indent = 0;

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
    // As Tesseract states them. They count only while the page is verbatim.
    bool is_right_to_left = false;
    Rectangle box = {};
};

struct Block {
    enum class Kind { text, table, picture, separator };
    enum class Role { body, heading, pullout, caption };

    Kind kind = Kind::text;
    Rectangle box;
    // The cells of a table are in the order of their rows and columns. Empty ones are left out.
    std::vector<Paragraph> paragraphs;
    int column_count = 0;
    Role role = Role::body;
    // The blank words that Tesseract puts into a picture or a separator.
    std::vector<Paragraph> placeholders = {};

    bool has_words() const { return kind == Kind::text || kind == Kind::table; }
};

struct PageText {
    std::vector<Block> blocks;
    // It is Tesseract's reading as it is, until `tidy`.
    bool is_verbatim = false;
    // Something follows the last word, so that Tesseract ends its paragraph.
    bool ends_with_blank_line = false;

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
