/* The reports of the results that gates and hunts keep as structs. */
#ifndef TC_RESULT_FIXTURE_H
#define TC_RESULT_FIXTURE_H

#include "proxy/commands/gate/result.h"
#include "proxy/commands/hunt/result.h"
#include "reports/result/result.h"

static inline void add_gate_text(const struct tc_gate_result *gate, bool verbose, struct tc_buf *out)
{
    json_auto_t *result = tc_gate_json(gate);
    tc_result_add_text(result, gate->dir, false, verbose, out);
}

static inline void add_gate_junit(const struct tc_gate_result *gate, struct tc_buf *out)
{
    json_auto_t *result = tc_gate_json(gate);
    tc_result_add_file(result, gate->dir, TC_JUNIT, out);
}

static inline void summarise_gate(const struct tc_gate_result *gate, struct tc_summary *summary)
{
    json_auto_t *result = tc_gate_json(gate);
    tc_result_summarise(result, gate->dir, summary);
}

/* The caller frees the text. */
static inline char *show_hunt(const struct tc_hunt_result *hunt, const char *dir, bool verbose)
{
    json_auto_t *result = tc_hunt_json(hunt);
    struct tc_buf text = {0};
    tc_result_add_text(result, dir, false, verbose, &text);
    return text.data;
}

static inline int render_hunt(const char *dir, const struct tc_hunt_result *hunt, struct tc_error *err)
{
    json_auto_t *result = tc_hunt_json(hunt);
    return tc_result_render(result, dir, NULL, err);
}

static inline void list_hunt_findings(const struct tc_hunt_result *hunt, const char *dir, struct tc_found_list *list)
{
    json_auto_t *result = tc_hunt_json(hunt);
    tc_result_list_findings(result, dir, list);
}

#endif
