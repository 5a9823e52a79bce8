// What of a JPEG cannot be decoded: leptonica gives a page up at the first complaint, and does not say where it was.

#include <stdio.h>
// Needs FILE.
#include <jpeglib.h>
#include <jerror.h>
#include <leptonica/allheaders.h>
#include <setjmp.h>

#include "CImages.h"

struct examination {
    struct jpeg_error_mgr manager;
    jmp_buf end;
    // Complaints that cost pixels.
    int loss_count;
    bool has_ended;
    // Whether the last segment that was begun is a scan.
    bool is_in_scan;
    // A JPEG has no checksum: wrong bytes decode to wrong pixels, and mostly show only where the data ends too early or too late.
    bool is_astray;
    const uint8_t *start;
    // Of a file of several scans: where the first of them was.
    bool is_luma_complete;
    bool is_luma_scan;
    unsigned row;
    ocr_damage *damage;
};

// Keeps libjpeg's current message if it is the first.
static void note_words(j_common_ptr info) {
    ocr_damage *damage = ((struct examination *)info->err)->damage;
    _Static_assert(sizeof damage->words >= JMSG_LENGTH_MAX, "the words must hold any message of libjpeg");
    if (damage->words[0] == 0) info->err->format_message(info, damage->words);
}

static void give_up(j_common_ptr info) {
    note_words(info);
    longjmp(((struct examination *)info->err)->end, 1);
}

// Whether every detail of the brightness was begun before this scan, and whether this scan begins some.
static void note_progress(struct examination *examination, const struct jpeg_decompress_struct *decoder) {
    bool is_complete = true;
    bool is_luma = false;
    for (int index = 0; index < decoder->comps_in_scan; index++) {
        is_luma = is_luma || decoder->cur_comp_info[index]->component_index == 0;
    }
    if (decoder->coef_bits != NULL) {
        for (int index = 1; index < DCTSIZE2; index++) is_complete = is_complete && decoder->coef_bits[0][index] >= 0;
        is_luma = is_luma && decoder->Ah == 0;
    } else {
        is_complete = is_luma || decoder->input_scan_number > 1;
    }
    examination->is_luma_complete = is_complete;
    examination->is_luma_scan = is_luma;
    examination->row = decoder->input_iMCU_row;
}

// Whether the bytes that the decoder has just skipped are the filling that scanners and cameras put before a marker.
static bool skipped_padding(const struct examination *examination, const struct jpeg_decompress_struct *decoder) {
    const uint8_t *end = decoder->src->next_input_byte;
    // With restart markers libjpeg's count includes what was left over before earlier ones.
    const ptrdiff_t count = decoder->restart_interval > 0 ? 1 : decoder->err->msg_parm.i[0];
    for (ptrdiff_t back = 1; back <= count && back <= end - examination->start; back++) {
        if (end[-back] != 0 && end[-back] != 0xFF) return false;
    }
    return true;
}

static void note_segment(struct examination *examination, int code) {
    if (code == JTRC_SOS) examination->is_in_scan = true;
    if (code == JTRC_DHT || code == JTRC_DQT || code == JTRC_DRI || code == JTRC_MISC_MARKER || code == JTRC_EOI) {
        examination->is_in_scan = false;
    }
}

static void note_message(j_common_ptr info, int level) {
    struct examination *examination = (struct examination *)info->err;
    const struct jpeg_decompress_struct *decoder = (const struct jpeg_decompress_struct *)info;
    if (level >= 0) {
        note_segment(examination, info->err->msg_code);
        return;
    }
    info->err->num_warnings += 1;
    switch (info->err->msg_code) {
    case JWRN_JPEG_EOF:
        // The end marker alone may be missing.
        examination->has_ended = true;
        break;
    case JWRN_HIT_MARKER:
    case JWRN_HUFF_BAD_CODE:
    case JWRN_ARITH_BAD_CODE:
    case JWRN_MUST_RESYNC:
        if (examination->loss_count++ == 0) note_progress(examination, decoder);
        if (!examination->has_ended && (decoder->restart_interval == 0 || decoder->progressive_mode)) {
            examination->is_astray = true;
        }
        break;
    case JWRN_EXTRANEOUS_DATA:
        // Behind the end of the file libjpeg reads from a buffer of its own.
        if (!examination->is_in_scan || examination->has_ended || skipped_padding(examination, decoder)) return;
        examination->is_astray = true;
        break;
    default: return;
    }
    note_words(info);
}

static void lose(ocr_damage *damage, unsigned first, unsigned end) {
    for (unsigned row = first; row < end && row < (unsigned)damage->row_count; row++) damage->lost_rows[row] = 1;
}

// Rows that a scan which is cut off or wrong leaves without their part of it.
static void examine_scans(const struct jpeg_decompress_struct *decoder, const struct examination *state, ocr_damage *damage) {
    if (state->loss_count == 0) {
        if (!state->has_ended || decoder->coef_bits == NULL) return;
        // The file may end between two scans.
        for (int component = 0; component < decoder->num_components; component++) {
            for (int index = 0; index < DCTSIZE2; index++) {
                const int missing_bits = decoder->coef_bits[component][index];
                if (missing_bits != 0) damage->doubt = OCR_DOUBT_DETAIL;
                if (missing_bits < 0 && component == 0) lose(damage, 0, UINT32_MAX);
            }
        }
        return;
    }
    damage->doubt = OCR_DOUBT_DETAIL;
    // Later scans refine what is there, or colour it.
    if (state->is_luma_complete && !state->is_luma_scan) return;
    const unsigned rows = (unsigned)decoder->max_v_samp_factor * DCTSIZE;
    lose(damage, state->is_luma_complete ? state->row * rows : 0, UINT32_MAX);
}

static void examine_rows(struct jpeg_decompress_struct *decoder, const struct examination *state, ocr_damage *damage) {
    const unsigned unit_height = (unsigned)decoder->max_v_samp_factor * DCTSIZE;
    const unsigned unit_width = (unsigned)decoder->max_h_samp_factor * DCTSIZE;
    const unsigned units = (decoder->image_width + unit_width - 1) / unit_width;
    // Behind a restart marker decoding begins anew.
    const unsigned reach =
        decoder->restart_interval > 0 ? (decoder->restart_interval + units - 1) / units * unit_height : UINT32_MAX / 2;
    JSAMPARRAY line = (*decoder->mem->alloc_sarray)(
        (j_common_ptr)decoder, JPOOL_IMAGE, decoder->output_width * (unsigned)decoder->output_components, 1);
    while (decoder->output_scanline < decoder->output_height) {
        const unsigned row = decoder->output_scanline;
        const int before = state->loss_count;
        if (jpeg_read_scanlines(decoder, line, 1) == 0) break;
        if (state->loss_count > before) lose(damage, row, state->has_ended ? UINT32_MAX : row + reach);
    }
}

void ocr_jpeg_examine(const uint8_t *bytes, size_t byte_count, ocr_damage *damage) {
    ocr_jpeg_examine_part(NULL, 0, bytes, byte_count, UINT64_MAX, damage);
}

void ocr_jpeg_examine_part(
    const uint8_t *tables, size_t table_byte_count, const uint8_t *bytes, size_t byte_count, uint64_t pixel_limit,
    ocr_damage *damage) {
    struct jpeg_decompress_struct decoder = {0};
    struct examination state = {.damage = damage};
    decoder.err = jpeg_std_error(&state.manager);
    state.manager.error_exit = give_up;
    state.manager.emit_message = note_message;
    if (setjmp(state.end)) {
        // Nothing behind an error is read.
        lose(damage, decoder.output_scanline, UINT32_MAX);
        if (state.is_astray) damage->doubt = OCR_DOUBT_PLACE;
        jpeg_destroy_decompress(&decoder);
        return;
    }
    jpeg_create_decompress(&decoder);
    if (tables != NULL && table_byte_count > 0) {
        state.start = tables;
        jpeg_mem_src(&decoder, tables, table_byte_count);
        jpeg_read_header(&decoder, FALSE);
    }
    state.start = bytes;
    jpeg_mem_src(&decoder, bytes, byte_count);
    jpeg_read_header(&decoder, TRUE);
    if ((uint64_t)decoder.image_width * decoder.image_height > pixel_limit) {
        jpeg_destroy_decompress(&decoder);
        return;
    }
    const bool has_scans = jpeg_has_multiple_scans(&decoder);
    jpeg_start_decompress(&decoder);
    if (has_scans) {
        examine_scans(&decoder, &state, damage);
    } else {
        examine_rows(&decoder, &state, damage);
        // Data that is left over shows only on the way to the end marker.
        jpeg_finish_decompress(&decoder);
    }
    if (state.is_astray) damage->doubt = OCR_DOUBT_PLACE;
    jpeg_destroy_decompress(&decoder);
}

ocr_image *ocr_image_decode_damaged_jpeg(const uint8_t *bytes, size_t byte_count) {
    PIX *pix = pixReadMemJpeg(bytes, byte_count, 0, 1, NULL, L_JPEG_CONTINUE_WITH_BAD_DATA);
    if (pix != NULL) pixSetInputFormat(pix, IFF_JFIF_JPEG);
    return pix;
}
