/* The ledger, tests.jsonl: the plan of a command, and the outcome of each batch. reference/manual/formats.md describes
 * its lines. They are only appended, so a command that is killed loses only the batches that were running. */
#ifndef TC_RUNNER_LEDGER_H
#define TC_RUNNER_LEDGER_H

#include "proxy/base/error.h"

#include <jansson.h>
#include <stdbool.h>

#define TC_TESTS_FILE      "tests.jsonl"
#define TC_TESTS_BYTES_MAX ((size_t)1 << 30) /* of one file */

/* Initialise with {0}. */
struct tc_test_ledger {
    json_t *heads;   /* array: the last plan of each file that was read. That of an ended command has `has_ended` and
                        `exit` */
    json_t *entries; /* object: the lines of these files' batches, by their `key` */
    int _fd;         /* 0: nothing is written */
    int _errno;      /* of the first write that failed */
};

/* Adds the file of this directory. Its paths are rewritten if the directory has moved. Of two entries for one batch, a
 * complete one wins. A line that cannot be read is left out, so that its batch counts as not made. TC_ENOT_FOUND;
 * TC_EMALFORMED: its plan is missing or edited; TC_EUNSUPPORTED: it is of a later version; TC_ELIMIT, TC_EIO. */
int tc_test_ledger_read(struct tc_test_ledger *ledger, const char *dir, struct tc_error *err);
/* The first plan in the file of this directory, which the caller releases. NULL: there is none. */
json_t *tc_test_ledger_read_head(const char *dir);
/* Whether a command is still writing the file of this directory after a wait of ten seconds. */
bool tc_test_ledger_is_busy(const char *dir);

/* Opens the file of this directory for appending, and writes the plan, which gets `format` and `dir`. TC_EIO. */
int tc_test_ledger_begin(struct tc_test_ledger *ledger, const char *dir, json_t *head, struct tc_error *err);
/* Appends a line, unless the ledger has not begun. */
void tc_test_ledger_add(struct tc_test_ledger *ledger, const json_t *entry);
/* Appends the last line, which says that the command came to its end with this exit code. */
void tc_test_ledger_end(struct tc_test_ledger *ledger, int exit_code);
/* Frees the ledger. TC_EIO: a line was lost. */
int tc_test_ledger_close(struct tc_test_ledger *ledger, struct tc_error *err);

#endif
