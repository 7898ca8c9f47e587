/* The table of the replicas' health. Nothing for a run of a version without it. */
#include "run_parts.h"

#include "reports/story/events.h"

#define UNKNOWN "–"

static const struct {
    const char *name, *member;
} counts[] = {
    {"Rounds led", "rounds_led"},
    {"Rounds lost", "rounds_lost"},
    {"Most behind", "lag_max"},
    {"Behind at the end", "lag"},
    {"Requests accepted", "requests_accepted"},
    {"Refused", "requests_refused"},
    {"Undecided", "requests_undecided"},
};

static void add_state(struct tc_doc *cell, const json_t *result, const json_t *replica)
{
    if (json_array_size(json_object_get(replica, "symptoms")) > 0)
        tc_doc_status(cell, TC_TONE_WARN, "stands out");
    else if (tc_json_has_node(json_object_get(result, "signed_for"), (uint32_t)tc_json_integer(replica, "replica")))
        tc_doc_text(cell, "faulty");
    else
        tc_doc_text(cell,
                    json_array_size(json_object_get(replica, "judged_in")) > 0 ? "like its peers" : "not compared");
}

static void add_row(struct tc_doc *table, const json_t *result, const json_t *replica)
{
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_addf(row, TC_DOC_CELL, "replica %lld", (long long)tc_json_integer(replica, "replica"));
    add_state(tc_doc_cell(row, NULL), result, replica);
    if (tc_json_has(replica, "certificate_share"))
        tc_doc_addf(row, TC_DOC_CELL, "%.1f %%", 100 * tc_json_number(replica, "certificate_share"));
    else
        tc_doc_cell(row, UNKNOWN);
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++)
        if (tc_json_has(replica, counts[i].member))
            tc_page_cell_count(row, replica, counts[i].member);
        else
            tc_doc_cell(row, UNKNOWN);
}

void tc_page_add_quote(struct tc_buf *out, const json_t *replica)
{
    const bool is_error = tc_json_has(replica, "last_error");
    if (!is_error && !tc_json_has(replica, "last_line"))
        return;
    tc_buf_format(out, "%sIts last %s: \"", out->len > 0 ? " " : "", is_error ? "error" : "line");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(replica, is_error ? "last_error" : "last_line"));
    tc_buf_add(out, "\"");
}

const json_t *tc_page_find_accused(const json_t *result)
{
    const json_t *suspects = json_object_get(json_object_get(result, "first"), "suspects");
    if (json_array_size(suspects) != 1)
        return NULL;
    return json_array_get(json_object_get(json_object_get(result, "health"), "replicas"),
                          (size_t)json_integer_value(json_array_get(suspects, 0)));
}

static void add_remark(struct tc_doc *section, const json_t *replica)
{
    const char *text = tc_json_string(replica, "text");
    if (!*text && !tc_json_has(replica, "last_error") && !tc_json_has(replica, "last_line"))
        return;
    struct tc_buf *out = tc_doc_buf(tc_doc_add(section, TC_DOC_PARAGRAPH, NULL));
    if (*text)
        tc_buf_format(out, "Without a fault that explains it, %s.", text);
    else
        tc_buf_format(out, "A finding names replica %lld.", (long long)tc_json_integer(replica, "replica"));
    tc_page_add_quote(out, replica);
}

static void add_legend(struct tc_doc *section, const json_t *health)
{
    struct tc_doc *fine = tc_doc_styled(section, TC_DOC_PARAGRAPH, "fine", NULL);
    if (tc_json_has(health, "signers_from")) {
        tc_doc_text(fine, "The shares are of ");
        tc_buf_count(tc_doc_buf(fine), (uint64_t)tc_json_integer(health, "certificates"));
        tc_doc_format(fine, " deciding certificates, as the %s show them. ", tc_json_string(health, "signers_from"));
    }
    tc_doc_text(fine, "A dash stands for a value that is not known.");
}

void tc_page_health(struct tc_doc *root, const json_t *result)
{
    static const struct tc_column columns[] = {
        {.name = "Replica"}, {.name = "Health"}, {.name = "In certificates", .is_number = true}};
    const json_t *health = json_object_get(result, "health"), *replicas = json_object_get(health, "replicas"), *replica;
    size_t i;
    if (json_array_size(replicas) == 0)
        return;
    struct tc_doc *section =
        tc_page_section(root, result, "health", "Health of the replicas",
                        "The figures are for the whole run. Replicas are compared only over the time in which no fault "
                        "could have touched them.");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    for (i = 0; i < sizeof counts / sizeof *counts; i++)
        tc_doc_column(table, &(struct tc_column){.name = counts[i].name, .is_number = true});
    json_array_foreach(replicas, i, replica) add_row(table, result, replica);
    json_array_foreach(replicas, i, replica) add_remark(section, replica);
    add_legend(section, health);
}
