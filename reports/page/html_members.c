/* The validators with their voting power, and the changes. */
#include "run_parts.h"

#define CHANGES_SHOWN 8

static void add_member_row(struct tc_doc *table, const json_t *member, bool changed)
{
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_add(tc_doc_cell(row, tc_json_string(member, "name")), TC_DOC_SMALL, tc_json_string(member, "address"));
    tc_page_cell_count(row, member, "power");
    tc_doc_addf(row, TC_DOC_CELL, "%.1f %%", 100 * tc_json_number(member, "share"));
    if (changed) {
        tc_page_cell_count(row, member, "power_end");
        tc_doc_addf(row, TC_DOC_CELL, "%.1f %%", 100 * tc_json_number(member, "share_end"));
    }
}

/* The most important changes come first. */
static void add_changes(struct tc_doc *section, const json_t *members)
{
    const json_t *changes = json_object_get(members, "changes");
    const size_t count = json_array_size(changes);
    const long long lost = tc_json_integer(members, "changes_total") - (int64_t)count;
    struct tc_doc *list = tc_doc_add(section, TC_DOC_LIST, NULL);
    for (size_t i = 0; i < count; i++) {
        if (i == CHANGES_SHOWN)
            list = tc_doc_add(tc_doc_addf(section, TC_DOC_FOLD, "%zu more changes", count - i), TC_DOC_LIST, NULL);
        tc_doc_add(list, TC_DOC_ITEM, tc_json_string(json_array_get(changes, i), "text"));
    }
    if (lost > 0)
        tc_doc_addf(section, TC_DOC_PARAGRAPH, "%lld further changes were only counted.", lost)->class = "fine";
}

void tc_page_members(struct tc_doc *root, const json_t *result)
{
    static const char *const names[] = {"Validator", "Power", "Share", "Power at the end", "Share at the end"};
    const json_t *members = json_object_get(result, "validators"), *list = json_object_get(members, "largest"), *member;
    const bool changed = tc_json_integer(members, "changes_total") > 0;
    const int64_t more = tc_json_integer(members, "count") - (int64_t)json_array_size(list);
    char absent[512];
    size_t i;
    if (!json_is_object(members))
        return;
    struct tc_doc *section =
        tc_page_section(root, result, "validators", "Who votes",
                        "The validators' shares of the voting power. A decision needs more than two thirds of it.");
    if (json_array_size(json_object_get(members, "absent")) > 0) {
        tc_doc_addf(section, TC_DOC_PARAGRAPH, "Not among them at the start: %s.",
                    tc_json_node_list(json_object_get(members, "absent"), absent, sizeof absent));
    }
    if (changed)
        add_changes(section, members);
    struct tc_doc *table = tc_page_table(section, names, changed ? 5 : 3, 1);
    json_array_foreach(list, i, member) add_member_row(table, member, changed);
    if (more > 0)
        tc_doc_format(tc_doc_styled(section, TC_DOC_PARAGRAPH, "fine", NULL), "The %zu largest of %lld.",
                      json_array_size(list), (long long)tc_json_integer(members, "count"));
}
