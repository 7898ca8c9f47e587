/* The reports of the results that gates keep as structs. */
#ifndef TC_RESULT_FIXTURE_H
#define TC_RESULT_FIXTURE_H

#include "proxy/commands/gate/result.h"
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

#endif
