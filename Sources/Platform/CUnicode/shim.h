// The system's utf8proc, for Unicode normalisation.

#include <utf8proc.h>
