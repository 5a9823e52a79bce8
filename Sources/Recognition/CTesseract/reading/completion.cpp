// The last steps of `--quality better` and `best`. No exception leaves the C functions.

#include "completion.h"

#include <algorithm>

#include "../settings.h"
#include "layout/unread_ink.h"
#include "missed_lines.h"
#include "rereading.h"

using namespace ocr;

namespace {

// Beside a table, the edges of the book and the ends of rules are read as lines below this confidence.
constexpr double least_confidence_beside_table = 50;

// The line model knows nothing of the characters that a job allows.
bool restricts_characters(tesseract::TessBaseAPI &api) {
    for (const char *name : {"tessedit_char_whitelist", "tessedit_char_blacklist"}) {
        const char *value = api.GetStringVariable(name);
        if (value != nullptr && *value != 0) return true;
    }
    return false;
}

// Each step leaves `layout` whole, so that what was done counts when the time runs out.
void complete(ocr_layout &layout, ocr_engine &engine, const ocr_request &request, const ocr_completion &wish) {
    ProcessorMonitor monitor(request.deadline_milliseconds);
    StripReader reader(engine.api, monitor, wish.is_fraktur);
    const Variables variables(engine.api, request.variables);
    std::unique_ptr<LineNetwork> network;
    if (wish.line_model != nullptr && !restricts_characters(engine.api)) network = std::make_unique<LineNetwork>(*wish.line_model);
    const auto step = [&](const auto &change) {
        PageText text = layout.text;
        if (!change(text)) return;
        layout.text = std::move(text);
        layout.has_changed = true;
    };
    if (wish.seeks_lines) step([&](PageText &text) { return add_turned_lines(text, *wish.survey, reader); });
    if (network != nullptr) {
        step([&](PageText &text) {
            reread(text, wish.survey->grey(), *network, engine.api, monitor, wish.keeps_accents);
            return true;
        });
    }
    if (wish.seeks_lines) step([&](PageText &text) { return add_unread_lines(text, *wish.survey, reader, network.get(), monitor); });
}

}  // namespace

void ocr::measure_layout(const ocr_look &look, ocr_page &page) {
    PageText &text = page.layout->text;
    const bool has_tables = look.tables != nullptr && !look.tables->tables.empty();
    if (has_tables) {
        text.move([&](Point point) { return Point{point.x, point.y + look.tables->rest_slope * (point.x - page.width / 2)}; });
        const ocr_survey &survey = *look.tables;
        text.each_line([&](Line &line, Block &) {
            const auto shares_region = [&](const Area &table) {
                return survey.regions.at(table.middle()) == survey.regions.at(survey.ink.level(line.box.middle()));
            };
            if (line.words.empty() || sureness(line.words).confidence() >= least_confidence_beside_table
                || std::none_of(survey.table_areas.begin(), survey.table_areas.end(), shares_region)) {
                return;
            }
            line.words.clear();
            page.dropped_line_count += 1;
        });
    }
    text.tidy();
    if (has_tables) {
        for (const Block &table : look.tables->tables) text.insert(table);
        // The running head of a sideways table precedes it.
        std::stable_partition(text.blocks.begin(), text.blocks.end(), [](const Block &block) {
            return !block.paragraphs.empty() && block.paragraphs[0].lines[0].degrees % 180 != 0;
        });
    }
    const Sureness all = sureness(text);
    page.character_confidence = all.confidence();
    page.score = all.score();
    page.torn_character_count = torn_character_count(text);
    page.layout->has_changed = has_tables;
}

ocr_status ocr_page_complete(ocr_page *page, ocr_engine *engine, const ocr_request *request, const ocr_completion *wish) {
    const ocr_status status = status_of([&] { complete(*page->layout, *engine, *request, *wish); }, page->error, sizeof page->error);
    if (!page->layout->has_changed) return status;
    const ocr_status judged = status_of([&] {
        const PageText &text = page->layout->text;
        page->has_ink = sureness(text).characters == 0 || has_unread_letters(wish->survey->ink.black.get(), text);
    });
    return judged != OCR_STATUS_DONE ? judged : status;
}
