// Geometry proposes tables. They count only if their cells can be read.

#include "survey.h"

#include <cmath>
#include <map>

#include "layout/columns.h"
#include "layout/flattening.h"
#include "text/letters.h"

using namespace ocr;

namespace {

// The longest cells of a page decide which way up it is.
constexpr size_t sample_count = 6, dense_sample_count = 30;
constexpr double upright_confidence = 80;
// A table is read with at least this confidence, and so are the cells that show it to be one.
constexpr double table_confidence = 55, cell_confidence = 65;
// The first of these for a dense table.
constexpr double dense_confidence = 35;
// Implied rules must leave this share of the rows that are found without them.
constexpr double least_dense_rows = 0.75;
// The least share of rows with several such cells, with rules or leaders and without.
constexpr double least_marked_share = 0.2, least_plain_share = 0.4;
// In a column of the page, both fields of a table with only two have words in so many cells, and in this share of the rows.
constexpr double least_field_cells = 5, least_field_share = 0.6;
constexpr size_t least_rows = 3, least_sentence_words = 4;
// In capital heights: the frame of a table and the rules of its header lie this close to its cells.
constexpr double rule_reach = 4;
// The sine of half a degree.
constexpr double least_skew = 0.0087;

void whiten(Pix *pix, const Rectangle &box) {
    pixRasterop(pix, box.left, box.top, box.width(), box.height(), pixGetDepth(pix) == 1 ? PIX_CLR : PIX_SET, nullptr, 0, 0);
}

// Whitens what is set in `mask`. For 8 bits, pixSetMasked would first expand the mask to the size of the image.
void whiten(Pix *pix, Pix *mask) {
    if (pixGetDepth(pix) == 1) {
        pixSetMasked(pix, mask, 0);
        return;
    }
    const int width = std::min(pixGetWidth(pix), pixGetWidth(mask)), height = std::min(pixGetHeight(pix), pixGetHeight(mask));
    for (int y = 0; y < height; y++) {
        const l_uint32 *bits = row_of(mask, y);
        for (int first = 0; first < width; first += 32) {
            for (l_uint32 left = bits[first / 32]; left != 0; left &= left - 1) {
                const int x = first + 31 - __builtin_ctz(left);
                if (x < width) SET_DATA_BYTE(row_of(pix, y), x, 255);
            }
        }
    }
}

// Whitens a level area in narrow columns, each of which is nearly upright on the page.
void whiten(Pix *pix, const Area &area, const Ink &ink) {
    const Band band = Band::of(area, ink);
    for (double x = 0; x < band.length; x += 2 * ink.size) {
        for (double y = 0; y < band.height; y += 2 * ink.size) {
            whiten(pix, band.box({x, y, std::min(x + 2 * ink.size + 1, band.length), std::min(y + 2 * ink.size + 1, band.height)}));
        }
    }
}

// The pixels of the rules in and around tables. Tesseract needs the others to find the columns and sections of the page.
PixOwner rules_around(const std::vector<Area> &tables, const Ink &ink) {
    PixOwner others = owned(pixCopy(nullptr, ink.rule_pixels.get()));
    for (const Area &area : tables) whiten(others.get(), area.grown(rule_reach * ink.size), ink);
    pixXor(others.get(), others.get(), ink.rule_pixels.get());
    return others;
}

bool is_readable(const Paragraph &cell) {
    Sureness sureness;
    int letters = 0;
    for (const Line &line : cell.lines) {
        sureness.add(line.words);
        letters += letter_count(joined(line.words));
    }
    return letters > 0 && sureness.confidence() >= cell_confidence;
}

// Leaves out the columns of specks beside the table, and gives the area of the others. Ruled columns count even if they are empty, so
// that all pages of a register have the same. The cells of a right-to-left script are numbered from the right.
Area trim(Block &block, const Table &table, const Ink &ink) {
    std::vector<int> balance(block.column_count + 1);
    int right_to_left = 0;
    for (const Paragraph &cell : block.paragraphs) {
        if (!cell.lines.empty()) balance[cell.column] += is_readable(cell) ? 2 : -1;
        for (const Line &line : cell.lines) {
            for (const Word &word : line.words) right_to_left += word.is_right_to_left ? 2 : -1;
        }
    }
    int first = 1, last = block.column_count;
    // A column that is filled in most rows belongs to the table, however badly it reads.
    const auto is_dirt = [&](int column) {
        const auto filled = std::count_if(table.rows.begin(), table.rows.end(), [&](const auto &row) { return !row[column - 1].empty(); });
        return balance[column] <= 0 && 4 * static_cast<size_t>(filled) < 3 * table.rows.size();
    };
    while (first < last && is_dirt(first)) first++;
    while (last > first && is_dirt(last)) last--;
    Area area{HUGE_VAL, HUGE_VAL, -HUGE_VAL, -HUGE_VAL};
    for (Paragraph &cell : block.paragraphs) {
        if (cell.column < first || cell.column > last) cell.lines.clear();
        for (size_t line = 0; line < cell.lines.size(); line++) {
            if (!cell.lines[line].words.empty()) area = area.united(table.rows[cell.row - 1][cell.column - 1][line]);
        }
    }
    const auto [before, after] = empty_columns_beside(area, ink);
    for (Paragraph &cell : block.paragraphs) cell.column = 1 + (right_to_left > 0 ? after + last - cell.column : before + cell.column - first);
    block.column_count = before + last - first + 1 + after;
    std::sort(block.paragraphs.begin(), block.paragraphs.end(), [](const Paragraph &a, const Paragraph &b) {
        return std::pair{a.row, a.column} < std::pair{b.row, b.column};
    });
    return area;
}

// Running text beside a picture or another column, or across a faded stripe: many cells that are long, or follow a long one,
// begin in the middle of a sentence, and no column has keys.
bool is_running_text(const Block &table) {
    const int row_count = table.paragraphs.back().row;
    int continued = 0, long_row = 0;
    std::vector<int> keys(table.column_count + 1);
    for (const Paragraph &cell : table.paragraphs) {
        const std::vector<Word> &words = cell.lines[0].words;
        if (words.size() >= least_sentence_words) long_row = cell.row;
        const bool is_continued = cell.row == long_row && words[0].text[0] >= 'a' && words[0].text[0] <= 'z';
        continued += is_continued ? 1 : 0;
        keys[cell.column] += words.size() < least_sentence_words && !is_continued && is_readable(cell) ? 1 : 0;
    }
    return 4 * continued >= row_count && 2 * *std::max_element(keys.begin(), keys.end()) < row_count;
}

bool is_credible(const Block &table, bool is_marked, bool is_in_column, double least_confidence) {
    Sureness all;
    std::vector<int> readable(table.paragraphs.back().row + 1);
    for (const Paragraph &cell : table.paragraphs) {
        for (const Line &line : cell.lines) all.add(line.words);
        readable[cell.row] += is_readable(cell) ? 1 : 0;
    }
    const auto whole_rows = static_cast<size_t>(std::count_if(readable.begin(), readable.end(), [](int count) { return count > 1; }));
    // A list in a column of the page gets a second field from specks, or from the hanging numbers of the next column.
    const auto has_word = [](const Paragraph &cell) { return is_readable(cell) && letter_count(joined(cell.lines[0].words)) > 1; };
    std::vector<size_t> filled(table.column_count + 2);
    for (const Paragraph &cell : table.paragraphs) filled[cell.column] += has_word(cell) ? 1 : 0;
    std::sort(filled.rbegin(), filled.rend());
    const double least_filled = std::max(least_field_cells, least_field_share * table.paragraphs.back().row);
    if (is_in_column && filled[2] < least_rows && static_cast<double>(filled[1]) < least_filled) return false;
    return !is_running_text(table) && all.confidence() >= least_confidence && whole_rows >= least_rows
        && static_cast<double>(whole_rows) >= (is_marked ? least_marked_share : least_plain_share) * table.paragraphs.back().row;
}

// Lines that begin alike, as in a litany or a list of receipts, have their spaces below each other too.
bool are_mostly_words(const std::vector<Block> &tables) {
    int balance = 0;
    for (const Block &table : tables) {
        for (const Paragraph &cell : table.paragraphs) {
            if (cell.lines.empty()) continue;
            const std::string text = joined(cell.lines[0].words);
            const bool has_digit = text.find_first_of("0123456789") != std::string::npos;
            balance += has_digit ? -2 : is_readable(cell) && letter_count(text) > 1 ? 1 : 0;
        }
    }
    return balance > 0;
}

// A word with a wrong box lands in the next cell and leaves its own empty. Where `others` has it in its own, the stray copy
// is dropped, or the row would have the word twice.
void drop_spills(std::vector<Line> &lines, const std::vector<Line> &others) {
    for (size_t right = 1; right < lines.size(); right++) {
        const std::vector<Word> &first = others[right - 1].words, &second = others[right].words;
        if (first.empty() || second.empty()) continue;
        std::vector<Word> &before = lines[right - 1].words, &after = lines[right].words;
        if (before.empty() && after.size() > second.size() && after.front().text == first.front().text) after.erase(after.begin());
        if (after.empty() && before.size() > first.size() && before.back().text == second.back().text) before.pop_back();
    }
}

// A row with a doubtful cell is read in both ways, and each cell keeps the surer reading.
std::vector<Line> read_row(const std::vector<Snippet> &snippets, Pix *grey, StripReader &reader) {
    const auto confidence = [](const Line &line) { return line.words.empty() ? -1 : sureness(line.words).confidence(); };
    std::vector<Line> lines = reader.read(grey, snippets);
    for (Line &line : lines) drop_remains(line.words);
    if (std::all_of(lines.begin(), lines.end(), [&](const Line &line) { return confidence(line) >= table_confidence; })) return lines;
    std::vector<Line> others = reader.read(grey, snippets, true);
    for (Line &line : others) drop_remains(line.words);
    drop_spills(lines, others);
    drop_spills(others, lines);
    for (size_t index = 0; index < lines.size(); index++) {
        if (confidence(others[index]) > confidence(lines[index])) lines[index] = std::move(others[index]);
    }
    return lines;
}

Block read_table(const Table &table, Pix *grey, const Ink &ink, StripReader &reader) {
    Block block{Block::Kind::table, {}, {}, static_cast<int>(table.rows[0].size())};
    for (size_t row = 0; row < table.rows.size(); row++) {
        std::vector<Snippet> snippets;
        std::vector<double> heights;
        for (const Table::Cell &cell : table.rows[row]) {
            for (const Phrase &phrase : cell) heights.push_back(phrase.letter_height());
        }
        const double size = std::clamp(quantile(std::move(heights), 0.6), 0.8 * ink.size, 2.5 * ink.size);
        for (const Table::Cell &cell : table.rows[row]) {
            for (const Phrase &phrase : cell) snippets.push_back(Snippet::of(phrase, size, ink));
        }
        std::vector<Line> lines = read_row(snippets, grey, reader);
        auto line = lines.begin();
        for (size_t column = 0; column < table.rows[row].size(); column++) {
            Paragraph cell{{}, "", static_cast<int>(row) + 1, static_cast<int>(column) + 1};
            for (size_t count = table.rows[row][column].size(); count > 0; count--, ++line) {
                cell.lines.push_back(std::move(*line));
            }
            block.paragraphs.push_back(std::move(cell));
        }
    }
    return block;
}

}  // namespace

ocr_survey::ocr_survey(PixOwner page, bool has_light_letters)
    : flat(std::move(page)), ink(ink_of(flat.get())), has_light_letters(has_light_letters) {
    if (!ink.is_sideways) cross_lines = take_cross_lines(ink.pieces, ink.size);
}

Pix *ocr_survey::grey() {
    if (cleaned == nullptr) cleaned = owned(pixGetDepth(flat.get()) == 8 ? pixClone(flat.get()) : pixConvert1To8(nullptr, flat.get(), 255, 0));
    return cleaned.get();
}

double ocr_survey::table_share() const {
    double inside = 0, all = 1;
    for (const Piece &piece : ink.pieces) {
        if (piece.is_mark) continue;
        all += 1;
        inside += std::any_of(table_areas.begin(), table_areas.end(), [&](const Area &area) { return area.contains(piece.middle()); });
    }
    return inside / all;
}

const std::vector<Table> &ocr_survey::candidates() {
    if (proposed) return *proposed;
    std::map<int, std::vector<Piece>> parts;
    for (const Piece &piece : ink.pieces) {
        if (!ink.is_sideways) parts[regions.at(piece.middle())].push_back(piece);
    }
    const auto search = [&] {
        std::pair<std::vector<Table>, size_t> result;
        for (const auto &[region, pieces] : parts) {
            for (Table &table : tables_in(rows_of(pieces, ink), ink)) result.second += result.first.emplace_back(std::move(table)).rows.size();
        }
        return result;
    };
    auto [found, row_count] = search();
    if (has_dense_table) {
        // Spaces also line up by chance, and the rules that they imply then run through the cells of a table.
        std::swap(ink.vertical_rules, printed_rules);
        auto [printed, printed_row_count] = search();
        has_dense_table = static_cast<double>(row_count) >= least_dense_rows * static_cast<double>(printed_row_count);
        if (!has_dense_table) return proposed.emplace(std::move(printed));
        std::swap(ink.vertical_rules, printed_rules);
    }
    return proposed.emplace(std::move(found));
}

std::pair<double, double> ocr_survey::sample(StripReader &reader) {
    const std::vector<Table> &found = candidates();
    std::vector<const Phrase *> cells;
    for (const Table &table : found) {
        for (const auto &row : table.rows) {
            for (const Table::Cell &cell : row) {
                if (!cell.empty()) cells.push_back(&cell[0]);
            }
        }
    }
    std::stable_sort(cells.begin(), cells.end(), [](const Phrase *a, const Phrase *b) { return a->letter_count() > b->letter_count(); });
    // The longest cells of a dense table are those that are damaged.
    if (has_dense_table) cells.erase(cells.begin(), cells.begin() + static_cast<long>(cells.size() / 4));
    const size_t count = std::min(cells.size(), has_dense_table ? dense_sample_count : sample_count);
    for (size_t index = 0; has_dense_table && index < count; index++) cells[index] = cells[std::max(index, index * cells.size() / 2 / count)];
    cells.resize(count);
    const auto confidence = [&](int quarter_turns) {
        Sureness result;
        double digits = 1, letters = 0;
        for (const Phrase *cell : cells) {
            const std::vector<Word> words = reader.read(grey(), {Snippet::turned(cell->grown(1), quarter_turns, ink)})[0].words;
            result.add(words);
            for (const char32_t code : decoded(joined(words))) {
                digits += code >= '0' && code <= '9' ? 1 : 0;
                letters += code > '9' && is_letter(code) ? 1 : 0;
            }
        }
        // Upside down, numbers read nearly as confidently, but some of their digits become letters.
        return result.confidence() * (has_dense_table && digits > letters ? digits / (digits + letters) : 1);
    };
    const double upright = confidence(0);
    return {upright, upright >= upright_confidence ? 0 : confidence(2)};
}

void ocr_survey::read_tables(StripReader &reader) {
    const std::vector<Table> &found = candidates();
    PixOwner bare = owned(pixCopy(nullptr, grey()));
    if (ink.rule_pixels != nullptr) whiten(bare.get(), ink.rule_pixels.get());
    for (const Table &table : found) {
        for (const Piece &filler : table.fillers) whiten(bare.get(), filler.box.grown(1));
    }
    std::vector<Block> blocks;
    for (const Table &table : found) blocks.push_back(read_table(table, bare.get(), ink, reader));
    if (has_dense_table && are_mostly_words(blocks)) {
        has_dense_table = false;
        ink.vertical_rules = std::move(printed_rules);
        proposed.reset();
        return read_tables(reader);
    }
    for (const Table &table : found) {
        PageText text{{std::move(blocks[&table - found.data()])}};
        const Area area = trim(text.blocks[0], table, ink);
        text.tidy();
        if (text.blocks.empty() || !is_credible(text.blocks[0], table.is_marked, !regions.labels.empty(), has_dense_table ? dense_confidence : table_confidence)) continue;
        if (rest == nullptr) rest = owned(pixCopy(nullptr, flat.get()));
        whiten(rest.get(), area.grown(0.2 * ink.size), ink);
        for (const Piece &filler : table.fillers) whiten(rest.get(), filler.box.grown(2));
        tables.push_back(std::move(text.blocks[0]));
        table_areas.push_back(area);
    }
    if (rest == nullptr) return;
    if (ink.rule_pixels != nullptr) whiten(rest.get(), rules_around(table_areas, ink).get());
    cleaned = std::move(bare);
    // Tesseract finds the skew of a page by its many lines, and tears a few long ones apart.
    if (std::fabs(ink.along.y) < least_skew) return;
    rest_slope = ink.along.y / ink.along.x;
    rest = owned(pixVShearCenter(nullptr, rest.get(), static_cast<float>(-std::atan(rest_slope)), L_BRING_IN_WHITE));
}

ocr_survey *ocr_survey_create(ocr_image *page) {
    return guarded([&] {
        bool has_light_letters = false;
        PixOwner flat = flattened(page, has_light_letters);
        return new ocr_survey(std::move(flat), has_light_letters);
    });
}

ocr_survey *ocr_survey_turned(const ocr_survey *survey, int quarter_turns) {
    return guarded([&] { return new ocr_survey(owned(pixRotateOrth(survey->flat.get(), quarter_turns)), survey->has_light_letters); });
}

void ocr_survey_free(ocr_survey *survey) { delete survey; }

ocr_image *ocr_survey_image(const ocr_survey *survey, bool without_tables) {
    return without_tables && survey->rest != nullptr ? survey->rest.get() : survey->flat.get();
}

ocr_survey_facts ocr_survey_facts_of(const ocr_survey *survey) {
    const Point along = survey->ink.along;
    return {survey->ink.is_sideways, survey->has_light_letters,
            static_cast<int>(survey->tables.size()), survey->table_share(), sureness(PageText{survey->tables}).confidence(),
            survey->has_dense_table, survey->ink.size, {along.x, -along.y, along.y, along.x, 0, 0}};
}

bool ocr_survey_proposes_tables(ocr_survey *survey) {
    bool proposes = true;
    status_of([&] { proposes = !survey->candidates().empty(); });
    return proposes;
}

ocr_status ocr_survey_sample_tables(ocr_survey *survey, ocr_engine *engine, const ocr_request *request, bool is_fraktur, int *quarter_turns) {
    return with_reader(*engine, *request, is_fraktur, [&](StripReader &reader) {
        const auto [upright, inverted] = survey->sample(reader);
        const double least = 0.8 * (survey->has_dense_table ? dense_confidence : table_confidence);
        *quarter_turns = std::max(upright, inverted) < least ? -1 : inverted > upright ? 2 : 0;
    });
}

ocr_status ocr_survey_read_tables(ocr_survey *survey, ocr_engine *engine, const ocr_request *request, bool is_fraktur) {
    return with_reader(*engine, *request, is_fraktur, [&](StripReader &reader) { survey->read_tables(reader); });
}
