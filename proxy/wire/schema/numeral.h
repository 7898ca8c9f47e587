/* Numbers that a message holds as text: in quotes, or as a fraction of JSON or MessagePack. */
#ifndef TC_NUMERAL_H
#define TC_NUMERAL_H

#include "proxy/base/types.h"

#define TC_NUMERAL_SIZE 64 /* bytes with the NUL */

/* Writes the fewest digits that give the same number. Whole numbers of 64 bits get no exponent. Returns `out`. */
struct tc_slice tc_numeral_of_float(double number, char out[static TC_NUMERAL_SIZE]);

/* Whether the text is a decimal number, or hexadecimal digits behind "0x", and shorter than a digest. */
bool tc_numeral_is(struct tc_slice text);

/* Writes a whole number in the form of the one that it replaces: "7", "007", "0x1F", "1.0", "1e+03". It is plain if
 * `old` is no number, or has a fraction. Returns `out`. */
struct tc_slice tc_numeral_like(uint64_t magnitude, bool is_negative, struct tc_slice old,
                                char out[static TC_NUMERAL_SIZE]);

#endif
