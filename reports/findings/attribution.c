#include "attribution.h"

static bool is_examined(const json_t *v)
{
    return tc_json_integer(v, "cause") >= TC_HUNT_NETWORK && tc_json_integer(v, "cause") <= TC_HUNT_OUTSIDE;
}

static bool is_without_fault(const json_t *v)
{
    return tc_json_true(v, "without_attack") || (is_examined(v) && tc_json_integer(v, "shrunk") == 0);
}

bool tc_violation_is_without_traitor(const json_t *v)
{
    return is_without_fault(v) || tc_json_integer(v, "cause") == TC_HUNT_NETWORK;
}

void tc_violation_add_cause(const json_t *v, struct tc_buf *out)
{
    static const char *const causes[] = {
        [TC_HUNT_NETWORK] = "network alone suffices, without a traitor",
        [TC_HUNT_TRAITOR] = "needs a traitor, since network alone does not suffice for this run",
        [TC_HUNT_FORGED] = "needs forged bytes, but no valid signature",
        [TC_HUNT_OUTSIDE] = "outside the model, with more traitors than the protocol tolerates"};
    const long long cause = tc_json_integer(v, "cause"), kept = tc_json_integer(v, "shrunk");
    const long long before = tc_json_integer(v, "decisions");
    const json_t *traitors = json_object_get(v, "traitors");
    if (is_without_fault(v))
        tc_buf_add(out, "it also happens without any fault");
    else if (is_examined(v))
        tc_buf_add(out, causes[cause]);
    else
        tc_buf_add(out, tc_json_true(v, "known") ? "not examined, because it is known" : "not examined to the end");
    if (is_examined(v) && !tc_violation_is_without_traitor(v) && json_array_size(traitors) > 0)
        tc_buf_format(out, " (traitor: %s)", tc_json_node_list(traitors, (char[256]){0}, 256));
    if (is_examined(v))
        tc_buf_format(out, "; shrunk from %lld fault%s to %lld%s", before, before == 1 ? "" : "s", kept,
                      tc_json_true(v, "minimal") ? "" : " (perhaps not minimal)");
}
