#include "restarts.h"

#include "oracles/facts/excuses.h"
#include "proxy/base/array.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/order.h"

#include <stdlib.h>

void tc_restarts_free(struct tc_restarts *restarts)
{
    free(restarts->windows);
}

static bool is_promise(const struct tc_statement *s)
{
    return s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE || s->kind == TC_KIND_VIEW_CHANGE ||
           s->kind == TC_KIND_NEW_VIEW;
}

static void note_message(struct tc_restarts *restarts, uint32_t n, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (m->from >= n || m->statement_count == 0 || !is_promise(s) || !s->has_sequence || s->signer != m->from)
        return;
    struct tc_restart_replica *r = &restarts->replicas[m->from];
    r->spoken = tc_max(r->spoken, s->sequence);
    if (!r->window)
        return;
    struct tc_restart_window *window = &restarts->windows[r->window - 1];
    if (r->is_unlinked)
        window->last = tc_max(window->last, r->spoken);
    /* A loss of power may have taken its last decisions, too. The oracle of durability judges that. */
    if (r->decided < window->last)
        window->first = tc_min(window->first, s->sequence);
}

static bool open_window(struct tc_restarts *restarts, uint16_t node)
{
    struct tc_restart_replica *r = &restarts->replicas[node];
    if (!TC_RESERVE(restarts->windows, restarts->window_size, restarts->window_count + 1))
        return false;
    restarts->windows[restarts->window_count++] =
        (struct tc_restart_window){node, r->decided + 1, tc_max(r->decided + 1, r->spoken)};
    r->window = restarts->window_count;
    r->is_unlinked = true;
    return true;
}

bool tc_restarts_observe(struct tc_restarts *restarts, const struct tc_oracle_env *env,
                         const struct tc_observation *observation)
{
    const uint32_t n = env->protocol_env.cluster->n;
    const uint16_t node = observation->node;
    if (observation->kind == TC_OBS_MESSAGE && observation->message.sent)
        note_message(restarts, n, observation->message.message);
    if (observation->kind == TC_OBS_LINK_UP && observation->peer < n && node < n)
        restarts->replicas[node].is_unlinked = restarts->replicas[observation->peer].is_unlinked = false;
    if (node >= n)
        return true;
    struct tc_restart_replica *r = &restarts->replicas[node];
    if (observation->kind == TC_OBS_EXECUTED) {
        r->decided = tc_max(r->decided, observation->executed.sequence);
        if (r->window && r->decided >= restarts->windows[r->window - 1].last)
            tc_excuses_end(env->excuses, node, TC_EXCUSE_RESTARTED, observation->time_ns);
    }
    if (observation->kind != TC_OBS_NODE_UP || observation->incarnation <= 1)
        return true;
    tc_excuses_grant(env->excuses, node, TC_EXCUSE_RESTARTED, observation->time_ns);
    (void)tc_excuses_rely(env->excuses, node, TC_EXCUSE_RESTARTED);
    return open_window(restarts, node);
}

struct tc_nodeset tc_restarts_find_faulty(const struct tc_restarts *restarts, const struct tc_oracle_env *env,
                                          const struct tc_finding *finding)
{
    struct tc_nodeset faulty = {0};
    for (size_t i = 0; i < restarts->window_count; i++) {
        const struct tc_restart_window *window = &restarts->windows[i];
        if (finding->has_sequence ? finding->sequence >= window->first && finding->sequence <= window->last
                                  : tc_excuses_has(env->excuses, window->node, TC_EXCUSE_RESTARTED))
            tc_nodeset_add(&faulty, window->node);
    }
    return faulty;
}
