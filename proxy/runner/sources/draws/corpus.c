/* The corpus: one file for each schedule that reached a new state, named by the hash of its content. Its head has
 * the format and these states, so the directories of several hunts can be copied together.
 *
 * A state is how far the replicas lag behind each other in view and height, together with the step that each replica
 * is at. A new kind of log line is also a state. Schedules are never cut, so a drawn schedule that is too large ends
 * the hunt with an error. A shard varies only the schedules that it began with or found itself. */
#include "corpus.h"

#include "proxy/base/formats.h"
#include "proxy/base/random.h"
#include "reports/json.h"
#include "reports/out.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENTRIES_MAX 16384
#define STATES_SIZE (UINT32_C(1) << 21) /* places of the hash table; half of them are used at most */
#define FILE_MAX    131072              /* bytes */
#define FORMAT_HEAD "-- corpus format: "
#define STATES_HEAD "-- new states:"

struct tc_corpus {
    char dir[PATH_MAX]; /* "": nothing is kept */
    bool is_copy;
    json_t *schedules;
    uint64_t state_count;
    uint64_t states[STATES_SIZE]; /* open addressing; 0: free */
};

/* False: it is known, or there is no room. */
static bool add_state(struct tc_corpus *corpus, uint64_t state)
{
    uint64_t at = tc_random_mix(state, 0) % STATES_SIZE;
    while (corpus->states[at] && corpus->states[at] != state)
        at = (at + 1) % STATES_SIZE;
    if (state == 0 || corpus->states[at] || corpus->state_count == STATES_SIZE / 2)
        return false;
    corpus->states[at] = state;
    corpus->state_count++;
    return true;
}

/* ---- reading ---- */

static json_t *read_states(const char *text)
{
    json_t *states = json_array();
    const char *at = strstr(text, STATES_HEAD);
    for (at = at ? at + strlen(STATES_HEAD) : ""; *at == ' ';) {
        char *end;
        json_array_append_new(states, json_integer((json_int_t)strtoull(at, &end, 16)));
        at = end > at ? end : "";
    }
    return states;
}

static int read_entry(const char *dir, const char *name, struct tc_schedule_reader *reader, json_t *entries,
                      struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    struct tc_error why = {0};
    json_t *faults = NULL;
    int status = tc_out_read(dir, name, FILE_MAX, &text, &why);
    const char *format = strstr(tc_buf_get(&text), FORMAT_HEAD);
    if (status == 0 && format)
        status = tc_format_check(TC_FORMAT_CORPUS, strtoll(format + strlen(FORMAT_HEAD), NULL, 10), name, &why);
    if (status < 0 || tc_schedule_read(reader, &text, &faults, &why) < 0)
        return tc_error_set(err, TC_EUSAGE, "%s/%s cannot be read as a schedule of the corpus; mend or delete it: %s",
                            dir, name, why.text);
    json_array_append_new(entries, json_pack("{s:o, s:o, s:b}", "states", read_states(tc_buf_get(&text)), "faults",
                                             faults, "is_stored", true));
    return 0;
}

static int is_lua_file(const struct dirent *file)
{
    const size_t len = strlen(file->d_name);
    return len > 4 && file->d_name[0] != '.' && strcmp(file->d_name + len - 4, ".lua") == 0 &&
           (file->d_type == DT_REG || file->d_type == DT_UNKNOWN);
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

json_t *tc_corpus_read(const char *dir, const char *lua_dir, struct tc_error *err)
{
    struct dirent **files = NULL;
    struct tc_schedule_reader *reader;
    json_auto_t *entries = json_array();
    const int count = scandir(dir, &files, is_lua_file, compare_names);
    if (count < 0) {
        tc_error_set(err, TC_EUSAGE, "cannot read the corpus %s: %s", dir, strerror(errno));
        return NULL;
    }
    int status = tc_schedule_reader_open(lua_dir, &reader, err);
    for (int i = 0; i < count; i++) {
        if (status == 0 && i < ENTRIES_MAX)
            status = read_entry(dir, files[i]->d_name, reader, entries, err);
        free(files[i]);
    }
    free((void *)files);
    tc_schedule_reader_free(reader);
    return status < 0 ? NULL : json_incref(entries);
}

/* ---- keeping ---- */

int tc_corpus_open(const char *dir, bool is_copy, struct tc_corpus **out, struct tc_error *err)
{
    struct tc_corpus *corpus = *out = calloc(1, sizeof *corpus); /* its pages are touched as it fills */
    if (!corpus)
        return tc_error_set(err, TC_EMEMORY, "no memory for the corpus");
    (void)snprintf(corpus->dir, sizeof corpus->dir, "%s", dir ? dir : "");
    corpus->is_copy = is_copy;
    corpus->schedules = json_array();
    if (dir && tc_files_make_path(dir, err) < 0)
        return tc_error_set(err, TC_EUSAGE, "cannot make the directory %s for the corpus; --corpus names another", dir);
    return 0;
}

void tc_corpus_free(struct tc_corpus *corpus)
{
    if (corpus)
        json_decref(corpus->schedules);
    free(corpus);
}

int tc_corpus_add(struct tc_corpus *corpus, const json_t *entry, struct tc_error *err)
{
    json_t *faults = json_object_get(entry, "faults");
    const bool is_stored = tc_json_true(entry, "is_stored");
    const uint64_t known = corpus->state_count;
    TC_AUTO(tc_buf) text = {0};
    char name[32];
    tc_buf_format(&text, FORMAT_HEAD "%d\n" STATES_HEAD, tc_format_number(TC_FORMAT_CORPUS));
    TC_JSON_EACH (item, json_object_get(entry, "states")) {
        const uint64_t state = (uint64_t)json_integer_value(item);
        if (add_state(corpus, state))
            tc_buf_format(&text, " %" PRIx64, state);
    }
    if (!corpus->dir[0] || (corpus->state_count == known && !is_stored) || tc_schedule_count(faults) == 0 ||
        tc_corpus_size(corpus) == ENTRIES_MAX)
        return 0;
    json_array_append(corpus->schedules, faults);
    if (tc_corpus_size(corpus) == ENTRIES_MAX)
        (void)fprintf(stderr, "turncoat: the corpus is full with %d schedules; no more are read or kept\n",
                      ENTRIES_MAX);
    if (is_stored && !corpus->is_copy)
        return 0;
    json_auto_t *head = json_pack("{s:s}", "summary", "It reached new states in a hunt.");
    tc_buf_add(&text, "\n");
    tc_schedule_write("corpus", head, faults, &text);
    (void)snprintf(name, sizeof name, "%016" PRIx64 ".lua", tc_random_mix_text(0, tc_buf_get(&text)));
    return tc_out_replace(corpus->dir, name, &text, err);
}

/* Later entries have rarer states, and have been varied less: the later of two draws counts. */
json_t *tc_corpus_pick(const struct tc_corpus *corpus, uint64_t seed)
{
    const uint64_t count = tc_corpus_size(corpus);
    if (count == 0)
        return NULL;
    const uint64_t one = tc_random_below(tc_random_mix(seed, 1), count),
                   other = tc_random_below(tc_random_mix(seed, 2), count);
    return json_array_get(corpus->schedules, one > other ? one : other);
}

uint64_t tc_corpus_states(const struct tc_corpus *corpus)
{
    return corpus->state_count;
}

uint64_t tc_corpus_size(const struct tc_corpus *corpus)
{
    return json_array_size(corpus->schedules);
}
