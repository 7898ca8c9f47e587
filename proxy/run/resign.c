/* Replays decisions of a simulated run in the live world: messages that a traitor signed with its simulated key are
 * signed again with its live key. Otherwise the live replicas would drop them as forgeries. */
#include "internal.h"

#include "injectors/forge.h"
#include "proxy/base/nodeset.h"
#include "proxy/worlds/sim/sim.h"

#include <stdlib.h>

struct tc_resign {
    struct tc_run *run;
    const struct tc_handler *inner;
    struct tc_handler handler;
    struct tc_keyring *keys; /* of the simulation */
    struct tc_protocol_env env;
};

/* Returns the frame with a live signature if its signature was valid in the simulation; otherwise unchanged. */
static struct tc_slice sign_again(struct tc_resign *r, struct tc_slice frame, struct tc_arena *arena)
{
    const struct tc_protocol *protocol = r->run->session.protocol;
    struct tc_message m = {.from = TC_NODE_NONE, .to = TC_NODE_NONE}, out = {.from = TC_NODE_NONE, .to = TC_NODE_NONE};
    struct tc_error err = {0};
    if (!protocol->verify || protocol->decode(protocol, frame, arena, &m) || m.statement_count == 0)
        return frame;
    const struct tc_statement *s = &m.statements[0];
    if (!tc_nodeset_has(&r->run->session.ledger->traitors, s->signer) || protocol->verify(protocol, &r->env, s) != 0)
        return frame;
    if (tc_forge_sign(protocol, &r->run->session.env, r->run->session.ledger, &m, s->signer, arena, &out, &err))
        return frame;
    return out.frame;
}

static int call_inner(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_resign *r = self;
    const int status = r->inner->call(r->inner->self, call, plan, err);
    for (uint32_t i = 0; status >= 0 && i < plan->op_count; i++)
        if (plan->ops[i].verb == TC_SEND)
            plan->ops[i].frame = sign_again(r, plan->ops[i].frame, plan->arena);
    for (uint32_t i = 0; status >= 0 && i < plan->verdict.frame_count; i++)
        plan->verdict.frames[i] = sign_again(r, plan->verdict.frames[i], plan->arena);
    return status;
}

int tc_run_resign_open(struct tc_run *run, struct tc_error *err)
{
    const struct tc_run_request *request = run->request;
    struct tc_resign *r = calloc(1, sizeof *r);
    run->attack.resign = r;
    if (r)
        r->keys = tc_keyring_new(request->ed25519 ? TC_SCHEME_ED25519 : TC_SCHEME_KEYED_HASH);
    if (!r || !r->keys)
        return tc_error_set(err, TC_EMEMORY, "no memory for the keys of the simulation");
    const int status = tc_sim_keys(r->keys, &run->session.cluster, request->seed);
    if (status)
        return tc_error_set(err, status, "cannot derive the keys of the simulation");
    r->run = run;
    r->inner = run->session.handler;
    r->env = run->session.env;
    r->env.keys = r->keys;
    r->handler = *run->session.handler;
    r->handler.self = r;
    r->handler.call = call_inner;
    run->session.handler = &r->handler;
    return 0;
}

void tc_run_resign_close(struct tc_run *run)
{
    if (run->attack.resign)
        tc_keyring_free(run->attack.resign->keys);
    free(run->attack.resign);
    run->attack.resign = NULL;
}
