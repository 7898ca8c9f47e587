/* What a waiting `run` has yet to do, according to its text. */
#ifndef TC_API_AHEAD_H
#define TC_API_AHEAD_H

#include "outline.h"

struct tc_position {
    const struct tc_outline *file; /* NULL: there is no such place */
    uint32_t token;
};

struct tc_ahead {
    bool is_unfinished;      /* false: the attack may end here */
    struct tc_position wait; /* the innermost waiting call in the script's text */
    struct tc_position work; /* the first call that is still to be made; none if only the wait itself is unfinished */
    struct tc_position loop; /* the outermost `while` or `repeat` loop around the wait */
};

/* Call it only while `run` waits. It runs no Lua code, and does not raise. */
struct tc_ahead tc_ahead_find(struct tc_script *script);

/* Whether the call is a c:check, and its outcome is not written as a constant that fails or leaves it open. */
bool tc_ahead_can_pass(const struct tc_outline *o, uint32_t call);

#endif
