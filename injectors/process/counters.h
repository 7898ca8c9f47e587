/* The coverage counters of replicas, read from their memory just before turncoat ends them. A program writes its
 * counters only when it exits by itself, which a replica rarely does. Reading them needs no variable and no file in
 * the replica's view of the machine, so it does not change a run.
 *
 * The sums of all runs are in memory that the caller of tc_counters_open shares with the processes that it forks
 * later. Only those that have joined it count and read. They take no lock, so a process may be killed meanwhile. */
#ifndef TC_PROCESS_COUNTERS_H
#define TC_PROCESS_COUNTERS_H

#include "proxy/base/types.h"

#include <limits.h>
#include <sys/types.h>

#define TC_COUNTERS_PROGRAMS_MAX 16                /* with or without counters; further ones are not read */
#define TC_COUNTERS_WORDS_MAX    ((size_t)2 << 20) /* of one program's counters, and of its table of addresses */

enum tc_counters_kind {
    TC_COUNTERS_NONE,
    TC_COUNTERS_GO,      /* go build -cover */
    TC_COUNTERS_PROFILE, /* -fprofile-instr-generate */
    TC_COUNTERS_BYTES,   /* -fsanitize-coverage=inline-8bit-counters */
    TC_COUNTERS_FLAGS,   /* -fsanitize-coverage=inline-bool-flag */
    TC_COUNTERS_GUARDS   /* -fsanitize-coverage=trace-pc-guard, which is recognised but cannot be read */
};

/* Addresses are those of the program's file, without the offset at which it is loaded. */
struct tc_counters_program {
    uint64_t key; /* a hash of the file's size and first page; 0: the entry is free */
    bool is_examined, has_copy, has_table;
    enum tc_counters_kind kind;
    char name[64];
    uint64_t entry, main;                      /* addresses; main is 0 if there is no such symbol */
    uint64_t start, size;                      /* of the counters, in bytes */
    uint64_t table, table_size;                /* of -fsanitize-coverage=pc-table, in bytes; 0: there is none */
    uint64_t reads;                            /* processes that have their counters in the sums */
    uint64_t sums[TC_COUNTERS_WORDS_MAX];      /* added for TC_COUNTERS_PROFILE, else joined by a bitwise or */
    uint64_t addresses[TC_COUNTERS_WORDS_MAX]; /* if has_table: for each counter, its address and a word of flags */
};

struct tc_counters {
    char dir[PATH_MAX];    /* DIR/N/program is the copy of programs[N], if it has counters */
    uint64_t starts, read; /* starts of replicas; those of them that left counters */
    struct tc_counters_program programs[TC_COUNTERS_PROGRAMS_MAX];
};

/* Begins to collect. `dir` is an absolute path, and is made only if a program has counters. Returns the sums, which
 * are valid until tc_counters_close; NULL: there is no memory. */
struct tc_counters *tc_counters_open(const char *dir);
void tc_counters_close(struct tc_counters *counters);
/* From now on this process and its forks add to these sums. */
void tc_counters_join(struct tc_counters *counters);

/* Counts the start of a replica. */
void tc_counters_count_start(void);

/* Adds the counters of a replica's process and of its descendants to the sums; nothing for a pid of 0. Returns whether
 * this start of the replica has been read, now or before: pass that as `was_read` if it is read again. */
bool tc_counters_read(pid_t pid, bool was_read);

/* For a traced child that is stopped after it has executed the program's copy: gives it the sums as its counters, and
 * lets its main function return at once. Its runtime then writes them in its own format. False: that failed. */
bool tc_counters_implant(const struct tc_counters_program *program, pid_t pid);

#endif
