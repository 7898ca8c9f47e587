/* Chooses the line with which a process explained its end, where it printed no stack trace. Pure. */
#ifndef TC_LIVE_LAST_WORDS_H
#define TC_LIVE_LAST_WORDS_H

#include "oracles/facts/log_line.h"

#define TC_LAST_LINES    4
#define TC_ROUTINE_SLOTS 256

/* Of one replica; zeroed: it has printed nothing. The members are private. */
struct tc_last_words {
    struct tc_last_line {
        uint64_t time_ns;
        uint32_t hash;
        uint8_t weight;
        char text[TC_LOG_LINE_SIZE];
    } lines[TC_LAST_LINES]; /* that are not known to be routine, the latest last */
    uint8_t count;
    bool is_followed;                   /* a routine line came after the latest of them */
    bool is_in_causes;                  /* indented lines continue the latest of them */
    uint32_t routine[TC_ROUTINE_SLOTS]; /* hashes of lines that a process of the replica has outlived */
};

/* A new process of the replica begins. */
void tc_last_words_restart(struct tc_last_words *w);

/* Reads the next line, without its newline. */
void tc_last_words_read(struct tc_last_words *w, struct tc_slice line, uint64_t now_ns);

/* The line that explains an end at this time with this exit code, or minus the signal; "": there is none. Valid until
 * the next line. */
const char *tc_last_words_choose(const struct tc_last_words *w, int status, uint64_t now_ns);

#endif
