/* The corpus: one file for each schedule that reached a new state, named by the hash of its content. Its head has
 * the format and these states, so the directories of several hunts can be copied together.
 *
 * A state is how far the replicas lag behind each other in view and height, together with the step that each replica
 * is at. A new kind of log line is also a state. Schedules are never cut, so a drawn schedule that is too large ends
 * the hunt with an error. A shard varies only the schedules that it began with or found itself. Merging shards also
 * merges their corpora. */
#include "corpus.h"

#include "proxy/base/formats.h"
#include "proxy/base/random.h"
#include "reports/out.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENTRIES_MAX 16384
#define STATES_SIZE (UINT32_C(1) << 21) /* places of the hash table; half of them are used at most */
#define FILE_MAX    131072              /* bytes */
#define FORMAT_HEAD "-- corpus format: "
#define STATES_HEAD "-- new states:"

struct entry {
    json_t *faults;
    uint64_t usable_from;
};

struct tc_corpus {
    const char *dir;
    uint64_t state_count, entry_count;
    uint64_t states[STATES_SIZE]; /* open addressing; 0: free */
    struct entry entries[ENTRIES_MAX];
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

static void add_entry(struct tc_corpus *corpus, json_t *faults, uint64_t usable_from)
{
    assert(corpus->entry_count < ENTRIES_MAX);
    corpus->entries[corpus->entry_count++] = (struct entry){json_incref(faults), usable_from};
    if (corpus->entry_count == ENTRIES_MAX)
        fprintf(stderr, "turncoat: the corpus is full with %d schedules; no more are read or kept\n", ENTRIES_MAX);
}

static void read_states(struct tc_corpus *corpus, const char *text)
{
    const char *at = strstr(text, STATES_HEAD);
    for (at = at ? at + strlen(STATES_HEAD) : ""; *at == ' ';) {
        char *end;
        add_state(corpus, strtoull(at, &end, 16));
        at = end > at ? end : "";
    }
}

static int read_entry(struct tc_corpus *corpus, struct tc_schedule_reader *reader, const char *name,
                      struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    struct tc_error why = {0};
    json_auto_t *faults = NULL;
    int status = tc_out_read(corpus->dir, name, FILE_MAX, &text, &why);
    const char *format = strstr(tc_buf_get(&text), FORMAT_HEAD);
    if (status == 0 && format)
        status = tc_format_check(TC_FORMAT_CORPUS, strtoll(format + strlen(FORMAT_HEAD), NULL, 10), name, &why);
    if (status == 0)
        status = tc_schedule_read(reader, &text, &faults, &why);
    read_states(corpus, tc_buf_get(&text));
    if (tc_schedule_count(faults) > 0)
        add_entry(corpus, faults, 0);
    if (status == 0)
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s/%s cannot be read as a schedule of the corpus; mend or delete it: %s",
                        corpus->dir, name, why.text);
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

int tc_corpus_open(const char *dir, struct tc_schedule_reader *reader, struct tc_corpus **out, struct tc_error *err)
{
    struct dirent **files = NULL;
    struct tc_corpus *corpus = *out = calloc(1, sizeof *corpus); /* its pages are touched as it fills */
    if (!corpus)
        return tc_error_set(err, TC_EMEMORY, "no memory for the corpus");
    corpus->dir = dir;
    if (dir && tc_files_make_path(dir, err) < 0)
        return tc_error_set(err, TC_EUSAGE, "cannot make the directory %s for the corpus; --corpus names another", dir);
    const int count = dir ? scandir(dir, &files, is_lua_file, compare_names) : 0;
    if (count < 0)
        return tc_error_set(err, TC_EUSAGE, "cannot read the corpus %s: %s", dir, strerror(errno));
    int status = 0;
    for (int i = 0; i < count; i++) {
        if (status == 0 && corpus->entry_count < ENTRIES_MAX)
            status = read_entry(corpus, reader, files[i]->d_name, err);
        free(files[i]);
    }
    free((void *)files);
    return status;
}

void tc_corpus_free(struct tc_corpus *corpus)
{
    for (uint64_t i = 0; corpus && i < corpus->entry_count; i++)
        json_decref(corpus->entries[i].faults);
    free(corpus);
}

int tc_corpus_add(struct tc_corpus *corpus, const struct tc_reach *reach, json_t *faults, uint64_t usable_from,
                  struct tc_error *err)
{
    const uint64_t known = corpus->state_count;
    TC_AUTO(tc_buf) text = {0};
    char name[32];
    int status = 0;
    tc_buf_format(&text, FORMAT_HEAD "%d\n" STATES_HEAD, tc_format_number(TC_FORMAT_CORPUS));
    for (uint32_t i = 0; i < reach->state_count; i++)
        if (add_state(corpus, reach->states[i]))
            tc_buf_format(&text, " %" PRIx64, reach->states[i]);
    if (corpus->dir && corpus->state_count > known && tc_schedule_count(faults) > 0 &&
        corpus->entry_count < ENTRIES_MAX) {
        const struct tc_schedule_file file = {
            .name = "corpus", .summary = "It reached new states in a hunt.", .faults = faults};
        add_entry(corpus, faults, usable_from);
        tc_buf_add(&text, "\n");
        tc_schedule_write(&file, &text);
        snprintf(name, sizeof name, "%016" PRIx64 ".lua", tc_random_mix_text(0, tc_buf_get(&text)));
        status = tc_out_replace(corpus->dir, name, &text, err);
    }
    return status;
}

/* Later entries have rarer states, and have been varied less: the later of two draws counts. */
const json_t *tc_corpus_pick(const struct tc_corpus *corpus, uint64_t index, uint64_t seed)
{
    uint64_t count = corpus->entry_count;
    while (count > 0 && corpus->entries[count - 1].usable_from > index)
        count--;
    if (count == 0)
        return NULL;
    const uint64_t one = tc_random_below(tc_random_mix(seed, 1), count),
                   other = tc_random_below(tc_random_mix(seed, 2), count);
    return corpus->entries[one > other ? one : other].faults;
}

uint64_t tc_corpus_states(const struct tc_corpus *corpus)
{
    return corpus->state_count;
}

uint64_t tc_corpus_size(const struct tc_corpus *corpus)
{
    return corpus->entry_count;
}
