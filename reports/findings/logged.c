/* Chooses the warnings that a finding quotes. */
#include "logged.h"

#include "oracles/facts/text.h"
#include "proxy/base/words.h"

#include <string.h>

#define LINES_MAX  3
#define PLACE_SIZE 64
#define TEXT_SIZE  200
#define LATE_NS    UINT64_C(10000000) /* by which a line may be read after the finding that it explains */
#define ANY_RUN    ""                 /* the key in `healthy` which shows that it has a run, even a silent one */

void tc_logged_add_healthy(json_t *healthy, const json_t *result)
{
    const json_t *warnings = json_object_get(result, "log_warnings");
    if (json_is_array(warnings))
        tc_json_set(healthy, ANY_RUN, json_true());
    TC_JSON_EACH (warning, warnings)
        tc_json_set(healthy, tc_json_string(warning, "key"), json_true());
}

/* The time up to which the run was healthy; 0 if it did not show that. */
static uint64_t find_healthy_end_ns(const json_t *result, uint64_t found_ns)
{
    const json_t *before = json_array_get(json_object_get(result, "phases"), TC_RUN_BEFORE);
    const uint64_t end_ns = tc_json_ns(before, "end_ns");
    return tc_json_integer(before, "decisions") > 0 && end_ns < found_ns ? end_ns : 0;
}

static bool is_of_suspect(const json_t *warning, const json_t *finding)
{
    TC_JSON_EACH (replica, json_object_get(warning, "replicas")) {
        TC_JSON_EACH (suspect, json_object_get(finding, "suspects"))
            if (json_equal(replica, suspect))
                return true;
    }
    return false;
}

/* Nearly every attack causes timeouts and broken connections, whether it meets a bug or not. */
static bool is_about_network(const json_t *warning)
{
    static const char *const signs[] = {"imeout", "imed out", "onnect", "dial", "roken pipe", "unreachable", NULL};
    return tc_has_any(tc_json_string(warning, "key"), signs);
}

enum { RANK_SUSPECT = 1, RANK_ERROR = 2, RANK_PROTOCOL = 4, RANK_MAX = 7 };

static int rank_warning(const json_t *warning, const json_t *finding)
{
    int rank = is_about_network(warning) ? 0 : RANK_PROTOCOL;
    if (!tc_json_is(warning, "level", "warning"))
        rank += RANK_ERROR;
    if (is_of_suspect(warning, finding))
        rank += RANK_SUSPECT;
    return rank;
}

static void add_shortened(struct tc_buf *out, const char *text, size_t size)
{
    char shortened[TEXT_SIZE];
    struct tc_text t = tc_text_begin(shortened, size);
    tc_text_shortened(&t, text, size - 1);
    for (char *quote = shortened; (quote = strchr(quote, '"'));)
        *quote = '\''; /* tc_names_apply would take it for the end of the quotation */
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, shortened);
}

static void add_line(struct tc_buf *out, const json_t *warning)
{
    const char *place = tc_json_string(warning, "place");
    if (out->len > 0)
        tc_buf_add(out, "\n");
    add_shortened(out, place, PLACE_SIZE);
    tc_buf_add(out, *place ? " \"" : "\"");
    add_shortened(out, tc_json_string(warning, "text"), TEXT_SIZE);
    tc_buf_add(out, "\"");
}

void tc_logged_set_from(const json_t *healthy, const json_t *result, struct tc_found *found)
{
    const json_t *warnings = json_object_get(result, "log_warnings");
    const json_t *finding = tc_json_find(json_object_get(result, "causes"), "id", tc_buf_get(&found->id));
    const uint64_t found_ns = tc_json_ns(finding, "time_ns");
    const uint64_t healthy_ns = find_healthy_end_ns(result, found_ns);
    size_t lines = 0;
    tc_buf_free(&found->logged);
    if (healthy_ns == 0 && json_object_size(healthy) == 0)
        return;
    for (int rank = RANK_MAX; rank >= 0; rank--) {
        for (size_t i = json_array_size(warnings); i > 0 && lines < LINES_MAX; i--) { /* the latest first */
            const json_t *warning = json_array_get(warnings, i - 1);
            const uint64_t time_ns = tc_json_ns(warning, "time_ns");
            const bool is_healthy = time_ns < healthy_ns || json_object_get(healthy, tc_json_string(warning, "key"));
            const bool is_consequence = time_ns > found_ns && time_ns - found_ns > LATE_NS;
            const bool is_quoted = strstr(tc_buf_get(&found->last_words), tc_json_string(warning, "text"));
            if (is_healthy || is_consequence || is_quoted || rank_warning(warning, finding) != rank)
                continue;
            add_line(&found->logged, warning);
            lines++;
        }
    }
}
