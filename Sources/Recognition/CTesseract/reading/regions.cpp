// Applies the regions that `PageLayout` has found. No exception leaves the C functions.

#include "regions.h"

#include <cmath>

#include "column_reading.h"
#include "completion.h"

using namespace ocr;

namespace {

PixOwner dewarped(Pix *flat, const ocr_curl *columns) {
    const PixOwner grey = owned(pixConvertTo8(flat, 0));
    PixOwner result = owned(pixCreateTemplate(grey.get()));
    const int width = pixGetWidth(flat), height = pixGetHeight(flat);
    const l_uint32 *data = pixGetData(grey.get());
    const long stride = pixGetWpl(grey.get());
    for (int y = 0; y < height; y++) {
        l_uint32 *row = row_of(result.get(), y);
        for (int x = 0; x < width; x++) {
            const double source = columns[x].offset + columns[x].factor * y;
            const auto upper = static_cast<long>(std::floor(source));
            const auto pixel = [&](long line) { return line >= 0 && line < height ? GET_DATA_BYTE(data + line * stride, x) : 255; };
            SET_DATA_BYTE(row, x, static_cast<int>(pixel(upper) + (source - upper) * (pixel(upper + 1) - pixel(upper))));
        }
    }
    return result;
}

}  // namespace

size_t ocr_survey_pieces(const ocr_survey *survey, bool are_marks, ocr_area *pieces, size_t capacity) {
    size_t count = 0;
    const auto add = [&](const Area &area) {
        if (count++ < capacity) *pieces++ = {area.left, area.top, area.right, area.bottom};
    };
    for (const Piece &piece : survey->ink.pieces) {
        if (piece.is_mark == are_marks) add(piece);
    }
    if (!are_marks) std::for_each(survey->ink.large_pieces.begin(), survey->ink.large_pieces.end(), add);
    return count;
}

size_t ocr_survey_strokes(const ocr_survey *survey, bool are_vertical, ocr_rule *strokes, size_t capacity) {
    const std::vector<Rule> &all = are_vertical ? survey->ink.vertical_strokes : survey->ink.horizontal_strokes;
    for (size_t index = 0; index < std::min(all.size(), capacity); index++) {
        strokes[index] = {all[index].begin, all[index].end, all[index].at_begin, all[index].at_end};
    }
    return all.size();
}

bool ocr_survey_set_regions(ocr_survey *survey, ocr_region_grid grid) {
    return status_of([&] { survey->regions = {{grid.left, grid.top}, grid.cell, grid.width, {grid.labels, grid.labels + grid.count}}; }) == OCR_STATUS_DONE;
}

bool ocr_survey_add_rules(ocr_survey *survey, const ocr_rule *rules, size_t count) {
    const auto add = [&] {
        survey->has_dense_table = count > 0;
        std::vector<Rule> &all = survey->ink.vertical_rules;
        survey->printed_rules = all;
        for (const ocr_rule *rule = rules; rule != rules + count; rule++) all.push_back({rule->begin, rule->end, rule->at_begin, rule->at_end});
        std::stable_sort(all.begin(), all.end(), [](const Rule &a, const Rule &b) { return a.begin < b.begin; });
    };
    return status_of(add) == OCR_STATUS_DONE;
}

ocr_survey *ocr_survey_dewarped(const ocr_survey *survey, const ocr_curl *columns) {
    return guarded([&] { return new ocr_survey(dewarped(survey->flat.get(), columns)); });
}

ocr_status ocr_page_reread_column(ocr_page *page, ocr_engine *engine, const ocr_request *request, ocr_survey *survey, ocr_column column) {
    return with_reader(*engine, *request, column.is_fraktur, [&](StripReader &reader) {
        const Area body{column.body.left, column.body.top, column.body.right, column.body.bottom};
        if (reread_column(page->layout->text, *survey, column.region, body, reader)) page->layout->has_changed = true;
    });
}
