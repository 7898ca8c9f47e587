#include "formats.h"

#include <inttypes.h>

static const struct {
    int number;
    const char *what;
} formats[] = {
#define TC_FORMAT_ROW(name, number, what) {number, what},
    TC_FORMAT_TABLE(TC_FORMAT_ROW)
#undef TC_FORMAT_ROW
};

int tc_format_number(enum tc_stored_format format)
{
    return formats[format].number;
}

int tc_format_check(enum tc_stored_format format, int64_t found, const char *place, struct tc_error *err)
{
    if (found < 1)
        return tc_error_set(err, TC_EMALFORMED, "%s: expected a whole number from 1 on as the format of %s", place,
                            formats[format].what);
    if (found > formats[format].number)
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "%s: %s has format %" PRId64 ", but this turncoat reads formats up to %d. A newer version "
                            "wrote it, so upgrade turncoat",
                            place, formats[format].what, found, formats[format].number);
    return 0;
}
