// A page as `--quality better` sees it before Tesseract does: flattened, with its ink analysed and its tables read.

#pragma once

#include <optional>

#include "layout/tables.h"
#include "strip_reader.h"

struct ocr_survey {
    // Throws std::bad_alloc, as the other functions do.
    explicit ocr_survey(ocr::PixOwner flat, bool has_light_letters = false);

    ocr::PixOwner flat;
    ocr::Ink ink;
    // See `flattened`.
    bool has_light_letters;
    // Lines that run up or down the page. Their pieces are no longer in `ink`.
    std::vector<ocr::Area> cross_lines;
    // Empty for a page that is not set in columns.
    ocr::RegionGrid regions;
    // Many rows of gaps line up. That shows a table better than the confidence of its numbers, which read nearly as well upside down.
    bool has_dense_table = false;
    // The vertical rules of `ink` without those that such a table implies.
    std::vector<ocr::Rule> printed_rules;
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
    // What may be tables by geometry alone, each within one region.
    const std::vector<ocr::Table> &candidates();
    // How well their longest cells read as they are, and upside down. Throws as `StripReader::read`, as the next does.
    std::pair<double, double> sample(ocr::StripReader &reader);
    void read_tables(ocr::StripReader &reader);

  private:
    std::optional<std::vector<ocr::Table>> proposed;
    ocr::PixOwner cleaned;
};
