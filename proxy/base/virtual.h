/* What a run in virtual time records about itself: what is needed to repeat it, and to tell whether it repeated. */
#ifndef TC_VIRTUAL_H
#define TC_VIRTUAL_H

#include "error.h"

#define TC_VIRTUAL_EVENTS_MAX 16
#define TC_VIRTUAL_FILES_MAX  256
#define TC_VIRTUAL_MARKS_MAX  128
#define TC_VIRTUAL_DATE_SIZE  24
#define TC_VIRTUAL_WHAT_SIZE  48

/* Where real time has reached a run. X(name, word in files, what happened) */
#define TC_VIRTUAL_EVENTS(X)                                                                                           \
    X(PREEMPTED, "preempted", "was preempted by force")                                                                \
    X(BUSY_LOOP, "busy-loop", "was parked in a busy loop")                                                             \
    X(UNEMULATED, "not-emulated", "used what is not emulated")                                                         \
    X(FULL_WINDOW, "full-window", "filled a TCP window")                                                               \
    X(RETRANSMITTED, "retransmitted", "waited for TCP to retransmit")                                                  \
    X(REAL_COUNTER, "real-counter", "was started with real time in the counter register")

#define TC_VIRTUAL_EVENT_KIND(name, ...) TC_VIRTUAL_##name,
enum tc_virtual_event_kind { TC_VIRTUAL_EVENTS(TC_VIRTUAL_EVENT_KIND) TC_VIRTUAL_EVENT_KINDS };

struct tc_virtual_event {
    enum tc_virtual_event_kind kind;
    char program[16], what[TC_VIRTUAL_WHAT_SIZE]; /* what: the system call or the feature; may be "" */
    uint64_t count, first_ns;
};

/* The thread that slept in the kernel when the run was ended because its clock stood still. */
struct tc_virtual_standstill {
    bool has_happened;
    uint16_t node;
    uint32_t thread_id;                          /* in the run's namespace */
    char thread[16], call[TC_VIRTUAL_WHAT_SIZE]; /* names */
    uint64_t at_ns;
};

/* A program that a node executed, or a file that it read and that was there before the run. */
struct tc_virtual_file {
    char path[256];
    uint64_t hash; /* the first 8 bytes of its SHA-256, big-endian */
    bool is_program;
};

/* Times are virtual and count from the start, unless they are called real. */
struct tc_virtual {
    int64_t date_s;   /* the wall clock at the start, in seconds since 1970 */
    uint64_t poll_ns; /* a thread that polls sleeps at least so long */
    /* drawn from the seed */
    uint32_t processors;
    uint64_t turn_ns;
    /* hashes of what the seed does not decide: the nodes' environment variables; kernel and processor */
    uint64_t environment, machine;
    char variables[8192]; /* "NAME=LENGTH " for each of those; "": they are too many */
    uint64_t real_ns, turns;
    uint64_t computing_ns; /* in which a node waited for its modelled processor */
    /* Hash of the time, writer and bytes of every write to a TCP connection. marks[i]: its low bits at the time
     * (i + 1) * mark_ns. */
    uint64_t wire, mark_ns;
    uint32_t marks[TC_VIRTUAL_MARKS_MAX], mark_count;
    /* With any event the run may not repeat. The last one also counts those that have no room. */
    struct tc_virtual_event events[TC_VIRTUAL_EVENTS_MAX];
    uint32_t event_count;
    /* What nodes used that may have another outcome than in a live run, although it may well repeat. The kind is
     * TC_VIRTUAL_UNEMULATED, and the last one also counts those that have no room. */
    struct tc_virtual_event doubts[TC_VIRTUAL_EVENTS_MAX];
    uint32_t doubt_count;
    struct tc_virtual_standstill standstill;
    struct tc_virtual_file files[TC_VIRTUAL_FILES_MAX];
    uint32_t file_count;
    uint64_t other_files; /* one hash of those that have no room; 0: none */
};

/* The word of an event in files, and the words that follow a program's name. Static. */
const char *tc_virtual_event_name(enum tc_virtual_event_kind kind);
const char *tc_virtual_event_text(enum tc_virtual_event_kind kind);

/* The date of a run that was given none: the next midnight UTC. So the runs of one day are equal, and a certificate
 * that was just made is valid. */
int64_t tc_virtual_default_date(int64_t now_s);

/* Reads "2026-12-27" or "2026-12-27T10:00:00Z", of the years 2001 to 2199. TC_EUSAGE. */
int tc_virtual_parse_date(const char *text, int64_t *date_s, struct tc_error *err);

/* Writes the shortest text that tc_virtual_parse_date reads as this date; returns `text`. */
const char *tc_virtual_format_date(int64_t date_s, char text[static TC_VIRTUAL_DATE_SIZE]);

#endif
