#include "noun.h"

#include <stdbool.h>
#include <stdio.h>

struct tc_noun tc_noun_of_type(const char *type)
{
    struct tc_noun noun;
    const bool is_number = type[0] >= '0' && type[0] <= '9';
    snprintf(noun.text, sizeof noun.text, is_number ? "type-%.100s message" : "%.127s", type);
    return noun;
}
