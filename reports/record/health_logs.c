/* Lists the warnings of all replicas, and quotes a sick replica's log.
 *
 * Correct replicas log errors too, above all about their peers and as they are stopped. So
 * the quote is the last error before the end of the last phase that is unlike those of healthy replicas. Without
 * one, it is the last line of a replica that has fallen behind. */
#include "health.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/log_line.h"
#include "proxy/base/characters.h"
#include "proxy/base/files/files.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"

#define READ_MAX      (UINT64_C(64) << 20) /* bytes of a log that are read, from its end */
#define LINE_SIZE     2048
#define QUOTE_SIZE    240
#define SHAPE_LETTERS 32 /* by which two errors are alike */
#define SHAPES_MAX    256
#define COMPARED_MAX  4 /* logs of healthy replicas */
#define QUOTED_MAX    4 /* replicas */
#define WARNINGS_MAX  128
#define SCANNED_MAX   (UINT64_C(8) << 20) /* bytes at the beginning of a log in which warnings are sought */

struct shapes {
    uint64_t hashes[SHAPES_MAX];
    size_t count;
};

struct quote {
    char error[QUOTE_SIZE], line[QUOTE_SIZE];
};

/* Removes colours and the line's end, and makes one space of each run of spaces and control characters. */
static void clean_line(char line[static LINE_SIZE])
{
    size_t kept = 0;
    tc_log_clean((struct tc_slice){(const uint8_t *)line, strlen(line)}, line, LINE_SIZE);
    for (const char *at = line; *at; at++)
        if (*at != ' ' || (kept > 0 && line[kept - 1] != ' '))
            line[kept++] = *at;
    line[kept] = '\0';
}

static bool is_error(const char *line)
{
    static const char *const marks[] = {"ERR",        "FATAL",      "FTL ",  "CRIT",  "Error",     "error:", "=error",
                                        "\"error\",", "\"error\"}", "fatal", "panic", "Exception", NULL};
    return tc_has_prefix(line, "E[") || strstr(line, " E[") || tc_has_any(line, marks);
}

/* A hash of the first letters, without the words that have digits, such as times and addresses. */
static uint64_t hash_shape(const char *line)
{
    uint64_t hash = 0;
    for (size_t letters = 0; *line && letters < SHAPE_LETTERS;) {
        const size_t len = strcspn(line, " ,");
        const bool has_digit = strcspn(line, "0123456789") < len;
        for (size_t i = 0; !has_digit && i < len; i++)
            hash = tc_random_mix(hash, (unsigned char)line[i]);
        letters += has_digit ? 0 : len;
        line += len + (line[len] != '\0');
    }
    return hash;
}

static bool has_shape(const struct shapes *shapes, uint64_t hash)
{
    for (size_t i = 0; i < shapes->count; i++)
        if (shapes->hashes[i] == hash)
            return true;
    return false;
}

static FILE *open_log(const char *dir, const char *name)
{
    char path[TC_SUBPATH_MAX];
    snprintf(path, sizeof path, "%s/logs/%s", dir, name);
    return fopen(path, "re");
}

static FILE *open_node_log(const char *dir, uint32_t node)
{
    char name[32];
    snprintf(name, sizeof name, "node-%u.log", node);
    return open_log(dir, name);
}

static uint64_t find_end_ns(const json_t *result)
{
    return tc_json_ns(json_array_get(json_object_get(result, "phases"), TC_RUN_AFTER), "end_ns");
}

/* The offset of the replica's first line that was read at or after this time; UINT64_MAX: there is none. */
static uint64_t find_offset(const char *dir, uint32_t node, uint64_t time_ns)
{
    TC_AUTO_FILE file = open_log(dir, "times.tsv");
    uint64_t offset = UINT64_MAX;
    char line[96], *at;
    while (file && offset == UINT64_MAX && fgets(line, sizeof line, file))
        if (strtoull(line, &at, 10) >= time_ns && strtoull(at, &at, 10) == node)
            offset = strtoull(at, NULL, 10);
    return offset;
}

/* Reads the log up to that time. Without `quote` its errors are added to `usual`. */
static void read_log(const char *dir, uint32_t node, uint64_t end_ns, struct shapes *usual, struct quote *quote)
{
    char line[LINE_SIZE];
    TC_AUTO_FILE file = open_node_log(dir, node);
    if (!file)
        return;
    const uint64_t size = fseeko(file, 0, SEEK_END) == 0 ? (uint64_t)ftello(file) : 0;
    const uint64_t cut = find_offset(dir, node, end_ns), end = cut < size ? cut : size;
    bool is_whole = end <= READ_MAX; /* the next piece begins a line */
    fseeko(file, (off_t)(is_whole ? 0 : end - READ_MAX), SEEK_SET);
    while ((uint64_t)ftello(file) < end && fgets(line, sizeof line, file)) {
        const bool is_head = is_whole;
        is_whole = strchr(line, '\n') != NULL;
        clean_line(line);
        if (!is_head || !*line)
            continue;
        const bool is_unusual = is_error(line) && !has_shape(usual, hash_shape(line));
        if (quote) {
            struct tc_text t = tc_text_begin(is_unusual ? quote->error : quote->line, QUOTE_SIZE);
            tc_text_shortened(&t, line, QUOTE_SIZE - 1);
        } else if (is_unusual && usual->count < SHAPES_MAX) {
            usual->hashes[usual->count++] = hash_shape(line);
        }
    }
}

static bool has_fallen_behind(const json_t *result, const json_t *row)
{
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        if (!tc_json_is(oracle, "name", "replica-progress"))
            continue;
        TC_JSON_EACH (finding, json_object_get(oracle, "findings"))
            if (json_equal(json_array_get(json_object_get(finding, "suspects"), 0), json_object_get(row, "replica")))
                return true;
    }
    return false;
}

static bool is_sick(const json_t *result, const json_t *row)
{
    return json_array_size(json_object_get(row, "symptoms")) > 0 || has_fallen_behind(result, row);
}

static void read_usual_errors(const json_t *result, const json_t *rows, const char *dir, struct shapes *usual)
{
    for (uint32_t node = 0, count = 0; node < json_array_size(rows) && count < COMPARED_MAX; node++) {
        if (is_sick(result, json_array_get(rows, node)))
            continue;
        read_log(dir, node, TC_NEVER_NS, usual, NULL);
        count++;
    }
}

void tc_health_quote_logs(json_t *result, const char *dir)
{
    const json_t *rows = json_object_get(json_object_get(result, "health"), "replicas");
    const uint64_t end_ns = find_end_ns(result);
    struct shapes usual = {0};
    size_t quoted = 0;
    TC_JSON_EACH (row, rows) {
        struct quote quote = {0};
        if (quoted == QUOTED_MAX || !is_sick(result, row))
            continue;
        if (quoted++ == 0)
            read_usual_errors(result, rows, dir, &usual);
        read_log(dir, (uint32_t)row_at, end_ns, &usual, &quote);
        if (quote.error[0])
            tc_json_set(row, "last_error", tc_json_text(quote.error));
        else if (quote.line[0] && has_fallen_behind(result, row))
            tc_json_set(row, "last_line", tc_json_text(quote.line));
    }
}

/* ---- the list of warnings ---- */

struct warning {
    uint64_t hash, time_ns;
    struct tc_nodeset replicas;
    struct tc_log_line example; /* the first */
};

struct warnings {
    struct warning items[WARNINGS_MAX];
    size_t count;
};

struct reader {
    FILE *file;
    uint64_t offset, time_ns; /* of its next line */
    bool is_in_line;
};

static void add_warning(struct warnings *warnings, const char *text, uint32_t node, uint64_t time_ns)
{
    struct tc_log_line line;
    tc_log_split(text, &line);
    if (line.level == TC_LOG_NO_LEVEL && strchr(text, ' ') && tc_log_is_complaint(line.message))
        line.level = TC_LOG_WARNING;
    if (line.level < TC_LOG_WARNING || !line.message[0])
        return;
    const uint64_t hash = tc_random_mix_text(tc_log_hash_words(line.message), line.place);
    size_t at = 0;
    while (at < warnings->count && warnings->items[at].hash != hash)
        at++;
    if (at == WARNINGS_MAX)
        return;
    struct warning *warning = &warnings->items[at];
    if (at == warnings->count || time_ns < warning->time_ns) {
        warning->hash = hash;
        warning->time_ns = time_ns;
        warning->example = line;
    }
    warnings->count += at == warnings->count;
    tc_nodeset_add(&warning->replicas, node);
}

/* Reads a replica's lines up to the offset. Those that begin with a tab or two spaces continue another line. */
static void read_warnings(struct reader *r, uint32_t node, uint64_t end, struct warnings *warnings)
{
    char line[LINE_SIZE];
    while (r->offset < end && r->offset < SCANNED_MAX && fgets(line, sizeof line, r->file)) {
        const bool is_head = !r->is_in_line && line[0] != '\t' && strspn(line, " ") < 2;
        r->is_in_line = strcspn(line, "\n") == sizeof line - 1;
        r->offset = strchr(line, '\n') ? r->offset + strlen(line) : (uint64_t)ftello(r->file);
        clean_line(line);
        if (is_head)
            add_warning(warnings, line, node, r->time_ns);
    }
}

/* Reads all logs side by side, so that a full list has the earliest warnings. */
static void read_all_warnings(const char *dir, FILE *times, uint64_t end_ns, struct warnings *warnings)
{
    struct reader readers[TC_REPLICAS_MAX] = {0};
    char entry[96], *at;
    while (fgets(entry, sizeof entry, times)) {
        const uint64_t time_ns = strtoull(entry, &at, 10);
        const uint32_t node = (uint32_t)strtoul(at, &at, 10);
        if (node >= TC_REPLICAS_MAX)
            continue;
        struct reader *r = &readers[node];
        if (!r->file)
            r->file = open_node_log(dir, node);
        if (r->file && r->time_ns < end_ns)
            read_warnings(r, node, strtoull(at, NULL, 10), warnings);
        r->time_ns = time_ns;
    }
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++) {
        if (!readers[node].file)
            continue;
        if (readers[node].time_ns < end_ns)
            read_warnings(&readers[node], node, UINT64_MAX, warnings);
        fclose(readers[node].file);
    }
}

static int compare_warnings(const void *left, const void *right)
{
    const struct warning *a = left, *b = right;
    if (a->time_ns != b->time_ns)
        return a->time_ns < b->time_ns ? -1 : 1;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static json_t *write_warning(const struct warning *warning)
{
    static const char *const levels[] = {
        [TC_LOG_WARNING] = "warning", [TC_LOG_ERROR] = "error", [TC_LOG_FATAL] = "fatal"};
    const struct tc_log_line *line = &warning->example;
    char key[QUOTE_SIZE], text[QUOTE_SIZE];
    struct tc_text t = tc_text_begin(key, sizeof key);
    tc_text_add(&t, "%.*s", (int)strcspn(line->place, ":"), line->place);
    tc_log_add_words(&t, line->message, SIZE_MAX);
    t = tc_text_begin(text, sizeof text);
    tc_text_shortened(&t, line->message, sizeof text - 1);
    json_t *object = json_object();
    tc_json_set(object, "key", tc_json_text(key));
    tc_json_set(object, "level", json_string(levels[line->level]));
    tc_json_set(object, "place", tc_json_text(line->place));
    tc_json_set(object, "text", tc_json_text(text));
    tc_json_set(object, "time_ns", tc_json_time(warning->time_ns));
    tc_json_set(object, "replicas", tc_json_nodes(&warning->replicas));
    return object;
}

void tc_health_list_warnings(json_t *result, const char *dir)
{
    TC_AUTO_FILE times = open_log(dir, "times.tsv");
    if (!times)
        return;
    struct warnings *warnings = calloc(1, sizeof *warnings);
    if (warnings) {
        json_t *list = json_array();
        read_all_warnings(dir, times, find_end_ns(result), warnings);
        qsort(warnings->items, warnings->count, sizeof *warnings->items, compare_warnings);
        for (size_t i = 0; i < warnings->count; i++)
            json_array_append_new(list, write_warning(&warnings->items[i]));
        tc_json_set(result, "log_warnings", list);
    }
    free(warnings);
}
