// Comparisons of the fast engine's functions with those that they replace, on random input.
//
// Each runs both `rounds` times and gives the number of differences; the same seed gives the same input. They need
// `fast::prepare`, and switch the engine on and off.

#pragma once

/// Openings and closings of pages with bricks of all sizes.
int compare_bricks(unsigned seed, int rounds);
int compare_components(unsigned seed, int rounds);
/// Black pixels in boxes.
int compare_counts(unsigned seed, int rounds);
int compare_edges(unsigned seed, int rounds);
/// Whether an outline encloses another one.
int compare_enclosures(unsigned seed, int rounds);
/// The nearest similar blob on each side of a blob.
int compare_neighbours(unsigned seed, int rounds);
/// Areas, directions and extents of outlines.
int compare_outlines(unsigned seed, int rounds);
/// How many boxes cover each place, and the means along lines.
int compare_projections(unsigned seed, int rounds);
/// Where a row of fixed pitch could be cut.
int compare_pitches(unsigned seed, int rounds);
/// The box, length and start of a ring of steps.
int compare_rings(unsigned seed, int rounds);
/// Pages filled from seeds within a mask.
int compare_seeds(unsigned seed, int rounds);
int compare_stroke_widths(unsigned seed, int rounds);
/// Parts of grey and coloured images in black and white, by their histograms.
int compare_thresholds(unsigned seed, int rounds);

/// Images of all sizes, grey and coloured, made smaller and larger.
int compare_scaling(unsigned seed, int rounds);
/// Grey and coloured images, sharpened.
int compare_sharpening(unsigned seed, int rounds);
/// Coloured images in grey, with all weights.
int compare_grey(unsigned seed, int rounds);
/// Grey images in black and white, by a fixed threshold and by Sauvola's method.
int compare_local_thresholds(unsigned seed, int rounds);
/// Opaque and nearly opaque images on white.
int compare_blending(unsigned seed, int rounds);
/// Rectangles copied and combined, also across the edges of their images.
int compare_rectangles(unsigned seed, int rounds);
/// Means of 3 × 3 pixels.
int compare_blurring(unsigned seed, int rounds);
/// Whole and truncated JPEG files.
int compare_jpeg(unsigned seed, int rounds);
/// Lines with and without a palette, on their way to the network.
int compare_line_images(unsigned seed, int rounds);

/// The likeliest text in columns of probabilities, without a dictionary, for scripts with one or several codes a
/// character.
int compare_searches(unsigned seed, int rounds);

/// Objects from the pool, deleted in any order and by any thread: how many overlap, are misaligned or are not reused.
/// It must run before anything is recognised.
int check_pool(unsigned seed, int rounds);

/// Starts of functions, moved to another place: how many are not as expected. Always the same ones.
int compare_moved_starts(unsigned, int);

/// Everything that can be asked about the results of a page, in steps of blocks, paragraphs, lines, words and symbols,
/// and the library's outputs: how many of these six differ, or -1 if the image or a language cannot be loaded.
int compare_results(const char *image, const char *languages);
