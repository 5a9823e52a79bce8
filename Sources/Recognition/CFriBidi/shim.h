// The system's FriBidi, for the order of right-to-left text.

#include <fribidi/fribidi.h>

// Swift does not import FriBidi's macros.
static const FriBidiParType bidi_left_to_right = FRIBIDI_PAR_LTR;
static const FriBidiParType bidi_right_to_left = FRIBIDI_PAR_RTL;

static inline _Bool bidi_is_right_to_left(FriBidiChar character) { return FRIBIDI_IS_RTL(fribidi_get_bidi_type(character)) != 0; }
