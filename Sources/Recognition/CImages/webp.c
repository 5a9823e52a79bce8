// WebPs that are cut off: the rows that are there.

#include <stdio.h>
#include <webp/decode.h>

#include "CImages.h"
#include "images/pix.h"

ocr_image *ocr_image_decode_damaged_webp(const uint8_t *bytes, size_t byte_count, ocr_damage *damage) {
    WebPBitstreamFeatures features;
    if (WebPGetFeatures(bytes, byte_count, &features) != VP8_STATUS_OK || features.has_animation) return NULL;
    SCOPED PIX *pix = pixCreate(features.width, features.height, 32);
    if (pix == NULL) return NULL;
    const size_t stride = 4 * (size_t)pixGetWpl(pix);
    WebPIDecoder *decoder =
        WebPINewRGB(MODE_RGBA, (uint8_t *)pixGetData(pix), stride * (size_t)features.height, (int)stride);
    if (decoder == NULL) return NULL;
    const VP8StatusCode status = WebPIUpdate(decoder, bytes, byte_count);
    int last = 0;
    if (WebPIDecGetRGB(decoder, &last, NULL, NULL, NULL) == NULL) last = 0;
    WebPIDelete(decoder);
    for (int row = status == VP8_STATUS_OK ? damage->row_count : last; row < damage->row_count; row++) {
        damage->lost_rows[row] = 1;
    }
    snprintf(
        damage->words, sizeof damage->words, "%s",
        status == VP8_STATUS_SUSPENDED ? "the pixels end before the last row" : "the pixels are damaged");
    pixEndianByteSwap(pix);
    pixSetInputFormat(pix, IFF_WEBP);
    if (features.has_alpha) pixSetSpp(pix, 4);
    return pixClone(pix);
}
