// A page as `--quality better` sees it before Tesseract does: flattened, with its ink analysed and its tables read.

#pragma once

#include "../layout/tables.h"
#include "strip_reader.h"

struct ocr_survey {
    // Throws std::bad_alloc, as the other functions do.
    explicit ocr_survey(ocr::PixOwner flat);

    ocr::PixOwner flat;
    ocr::Ink ink;
    // See `flattened`.
    bool has_light_letters = false;
    // Lines that run up or down the page. Their pieces are no longer in `ink`.
    std::vector<ocr::Area> cross_lines;
    // The tables that were read, their areas, and `flat` without them; null without any.
    std::vector<ocr::Block> tables;
    std::vector<ocr::Area> table_areas;
    ocr::PixOwner rest;
    // The slope of the page's lines, where `rest` has been sheared about its middle column to level them; else 0.
    double rest_slope = 0;

    // `flat` with 8 bits, and without the rules and leaders of tables.
    Pix *grey();
    // The share of the page's letters that are in `tables`.
    double table_share() const;
    // Finds the tables in whichever way the page lies, and reads them. Gives the clockwise quarter turns by which the survey has
    // been turned for that. Throws as `StripReader::read`.
    int read_tables(ocr::StripReader &reader);

    // By geometry alone.
    std::vector<ocr::Table> find_tables() const;

  private:
    ocr_survey turned(int quarter_turns) const;
    // How well the longest cells read as they are, and upside down.
    std::pair<double, double> sample(const std::vector<ocr::Table> &found, ocr::StripReader &reader);
    void read(const std::vector<ocr::Table> &found, ocr::StripReader &reader);

    ocr::PixOwner cleaned;
};
