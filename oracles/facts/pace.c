/* The bound of liveness. With fewer than CALM_DECISIONS before the attack, the protocol's bound is tripled.
 *
 * A derived bound has an error of a quarter of itself plus one view timer, and at most half of itself. A wait within
 * that error is no violation. A stated `recovery_bound` and the bound of a simulated hunt have no error. After a
 * longer wait, a virtual or simulated run goes on for up to four bounds to tell a halt from a late recovery. A live
 * run does not.
 *
 * No bound holds if messages take longer than the view timer. For example, PBFT with n = 4 sends some 8 kB on a link
 * for each attempt at a view change. A `bandwidth` that carries less in one view timer fills the link for good. */
#include "pace.h"

#include "oracles.h"

#include <string.h>

#define CALM_DECISIONS 8    /* decisions before the attack from which the machine's speed is known … */
#define CALM_PAUSED    3    /* … and for a chain that pauses between two, because it runs longer for them */
#define ROUNDS_MAX     1000 /* rounds of one sequence number up to which the timer is taken to grow */
#define PAUSE_FACTOR   3    /* times the usual wait: longer ones are unusual */
#define STALL_FACTOR   3    /* a doubling timer is about as long as the stall so far, and the next view may fail too */
#define PAUSE_MIN_NS   UINT64_C(50000000)
#define ASKS_AGAIN_NS  UINT64_C(300000000) /* after this time a client sends its request to all replicas */

void tc_pace_state(struct tc_pace *pace, uint64_t calm_ns)
{
    pace->is_stated = calm_ns > 0;
    pace->calm_ns = calm_ns;
    pace->calm_decisions = pace->is_stated ? CALM_DECISIONS : 0;
}

bool tc_pace_tells_place(const struct tc_protocol *protocol, const struct tc_message *message)
{
    const struct tc_statement *s = message->statements;
    if (!protocol->views_restart || message->statement_count == 0 || !s->has_view || !s->has_sequence)
        return false;
    if (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE)
        return s->signer == message->from;
    return strcmp(protocol->rows[s->type].name, "new-round-step") == 0;
}

void tc_pace_message(struct tc_pace *pace, const struct tc_oracle_env *env, const struct tc_observation *observation,
                     uint64_t decided)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    if (!tc_pace_tells_place(env->protocol, m) || !observation->message.sent || m->touched || s->sequence <= decided ||
        s->view <= pace->round || !tc_oracle_judges(env, m->from))
        return;
    pace->round = s->view < ROUNDS_MAX ? s->view : ROUNDS_MAX;
}

uint64_t tc_pace_timeout_ns(const struct tc_pace *pace, const struct tc_oracle_env *env)
{
    const struct tc_cluster *cluster = env->protocol_env.cluster;
    uint64_t most = cluster->view_timeout_ns;
    for (uint32_t i = 0; i < cluster->n; i++)
        if (pace->timeout_ns[i] > most && tc_oracle_judges(env, i))
            most = pace->timeout_ns[i];
    return most + pace->round * cluster->round_delta_ns;
}

uint64_t tc_pace_own_ns(const struct tc_pace *pace, const struct tc_oracle_env *env)
{
    if (env->recovery_bound_ns)
        return env->recovery_bound_ns / TC_PACE_GUARD;
    return env->protocol->recovery_bound_ns(env->protocol, env->protocol_env.cluster, tc_pace_timeout_ns(pace, env));
}

/* The bound for a scenario that states none. `decisions`: how many have shown the speed of the machine. */
static uint64_t find_protocol_bound_ns(const struct tc_pace *pace, const struct tc_oracle_env *env, uint64_t decisions)
{
    const uint64_t own =
        env->protocol->recovery_bound_ns(env->protocol, env->protocol_env.cluster, tc_pace_timeout_ns(pace, env));
    if (own > (TC_NEVER_NS - 1) / TC_PACE_GUARD)
        return TC_NEVER_NS - 1;
    const uint64_t pause_ns = env->protocol_env.cluster->decision_wait_ns;
    const uint64_t calm_ns = pace->calm_ns > pause_ns ? pace->calm_ns - pause_ns : 0;
    const bool known = decisions >= (pause_ns ? CALM_PAUSED : CALM_DECISIONS);
    const uint64_t asked = own + own / 4 + ASKS_AGAIN_NS, tight = asked + TC_PACE_WAITS * calm_ns;
    const uint64_t most = own * TC_PACE_GUARD > asked ? own * TC_PACE_GUARD : asked;
    const uint64_t backed_off = env->protocol->backs_off ? STALL_FACTOR * pace->stall_ns : 0;
    return tc_max(backed_off, known && calm_ns < own / TC_PACE_WAITS && tight < most ? tight : most);
}

uint64_t tc_pace_bound_ns(const struct tc_pace *pace, const struct tc_oracle_env *env)
{
    return env->recovery_bound_ns ? env->recovery_bound_ns
                                  : find_protocol_bound_ns(pace, env, pace->attacked ? pace->calm_decisions : 0);
}

uint64_t tc_pace_single_bound_ns(const struct tc_pace *pace, const struct tc_oracle_env *env)
{
    return tc_max(env->recovery_bound_ns,
                  find_protocol_bound_ns(pace, env, tc_max(pace->decisions, pace->calm_decisions)));
}

static bool has_error(const struct tc_oracle_env *env, uint64_t bound_ns)
{
    return !env->is_bound_exact && bound_ns != env->recovery_bound_ns && bound_ns < TC_NEVER_NS / 2;
}

uint64_t tc_pace_limit_ns(const struct tc_pace *pace, const struct tc_oracle_env *env, uint64_t bound_ns)
{
    if (!has_error(env, bound_ns))
        return bound_ns;
    const uint64_t timer_ns = tc_pace_timeout_ns(pace, env), quarter_ns = bound_ns / 4;
    return bound_ns + quarter_ns + (timer_ns < quarter_ns ? timer_ns : quarter_ns); /* timers may grow without end */
}

uint64_t tc_pace_follow(struct tc_pace *pace, const struct tc_oracle_env *env, uint64_t since_ns, uint64_t bound_ns,
                        struct tc_finding *f)
{
    if (has_error(env, bound_ns))
        f->miss = (struct tc_miss){.id = (uint64_t)env->protocol_env.cluster->group << 32 | ++pace->misses,
                                   .since_ns = since_ns,
                                   .bound_ns = bound_ns};
    return f->miss.id;
}

void tc_pace_end_miss(const struct tc_oracle_env *env, uint64_t *id, bool has_recovered, uint64_t now_ns)
{
    if (*id)
        env->end_miss(env->judge, *id, has_recovered, now_ns);
    *id = 0;
}

uint64_t tc_pace_pause_ns(const struct tc_pace *pace, const struct tc_oracle_env *env)
{
    const uint64_t usual_ns = pace->calm_decisions > 1 ? pace->calm_ns : tc_pace_timeout_ns(pace, env) / 4;
    return tc_max(PAUSE_MIN_NS, PAUSE_FACTOR * usual_ns);
}
