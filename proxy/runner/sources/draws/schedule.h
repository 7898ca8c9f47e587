/* A schedule as data: a JSON array with one element for each fault. NULL and {} count as schedules without faults. A
 * schedule is never changed, so it can be shared; a function that returns one returns a new reference.
 *
 * lua/hunt/text.lua makes a table the array of its entries. Each is an integer, a boolean, such an array, or Lua text:
 *
 *   { "drop", to = { 1, 2 } }   ["\"drop\"", "to = { 1, 2 }"] */
#ifndef TC_DRAWS_SCHEDULE_H
#define TC_DRAWS_SCHEDULE_H

#include "proxy/base/error.h"
#include "reports/buf.h"

#include <jansson.h>

/* ---- schedule.c: the steps of shrinking. Faults are numbered from 0. Each step returns NULL if it does not apply, or
 * if there is no memory. ---- */

uint32_t tc_schedule_count(const json_t *faults);
/* Leaves out the faults that name a traitor. */
json_t *tc_schedule_without_traitors(const json_t *faults);
/* Leaves out one key of one fault. */
json_t *tc_schedule_without_key(const json_t *faults, uint32_t number, const char *key);
/* Makes the faults of traitors faults of their links: `from` takes the place of `by`. A receiver may only ignore a lie,
 * so a lie becomes the loss of the same messages. */
json_t *tc_schedule_blame_links(const json_t *faults);

/* ---- schedule.c: the parts of a schedule, between which stands { "heal" } ---- */

/* The list of its parts, of which there is one at least; and the schedule with these parts. */
json_t *tc_schedule_split(const json_t *faults);
json_t *tc_schedule_join(const json_t *parts);
/* As tc_schedule_count, but { "heal" } is no fault. */
uint32_t tc_schedule_count_faults(const json_t *faults);

/* ---- schedule.c: the faults { "cluster", set = "NAME=VALUE" }, which take effect before the cluster starts ---- */

#define TC_SETUP_SETS 2

struct tc_schedule_setup {
    char sets[TC_SETUP_SETS][128]; /* as for --set: the voting powers, and the load; "": as the cluster has it */
};

/* A schedule may not change commands or paths, so other names, and values that are not numbers, are left out. */
void tc_schedule_get_setup(const json_t *faults, struct tc_schedule_setup *out);

/* ---- schedule.c: limits ---- */

#define TC_SCHEDULE_SIZE 32768 /* bytes as Lua; twice as many as JSON */

/* Checks a schedule that comes from a script or a file. TC_EMALFORMED: it is no list of faults; TC_ELIMIT; TC_EMEMORY.
 */
int tc_schedule_check(const json_t *faults, struct tc_error *err);

/* ---- schedule_file.c: schedules as Lua ---- */

/* These add Lua to `out`: one value; a line for each fault; a whole file, which has the members of `head` before its
 * faults. A string that is a member of an object is quoted, and one in an array is Lua already. */
void tc_schedule_write_value(const json_t *value, struct tc_buf *out);
void tc_schedule_write_lines(const json_t *faults, const char *indent, struct tc_buf *out);
void tc_schedule_write(const char *name, const json_t *head, const json_t *faults, struct tc_buf *out);

struct tc_schedule_reader;

/* `lua_dir` is borrowed. Free the reader in every case. Errors of tc_sandbox_open and tc_sandbox_run_library. */
int tc_schedule_reader_open(const char *lua_dir, struct tc_schedule_reader **out, struct tc_error *err);
void tc_schedule_reader_free(struct tc_schedule_reader *reader);

/* Reads the faults of a file. The text runs in a sandbox that offers only the names of values. *out is NULL after an
 * error. Errors of tc_sandbox_call and tc_schedule_check. */
int tc_schedule_read(struct tc_schedule_reader *reader, const struct tc_buf *text, json_t **out, struct tc_error *err);

/* The setup of the schedule in a regular file. It is empty if tc_schedule_read cannot read one there. */
void tc_schedule_read_setup(const char *lua_dir, const char *path, struct tc_schedule_setup *out);

#endif
