/* Functions common to all protocols. */
#include "protocol.h"
#include "proxy/base/bytes.h"
#include "proxy/base/names.h"
#include "proxy/base/random.h"
#include <stdio.h>
#include <string.h>

#define KEY_BODY_MAX 512 /* bytes of the body in the key of a message without value; snapshots are megabytes long */

int tc_protocol_decode(const struct tc_protocol *protocol, const struct tc_protocol_env *env, struct tc_slice frame,
                       struct tc_arena *arena, struct tc_message *m)
{
    const int rc = protocol->decode(protocol, frame, arena, m);
    if (rc == 0 && protocol->attribute)
        protocol->attribute(protocol, env, m);
    return rc;
}

uint16_t tc_protocol_dictated_leader(const struct tc_cluster *cluster, uint64_t view)
{
    if (view < cluster->leader_count && view < TC_LEADERS_MAX && cluster->leaders[view] < cluster->n)
        return cluster->leaders[view];
    return cluster->n > 0 ? (uint16_t)(view % cluster->n) : TC_NODE_NONE;
}

uint16_t tc_protocol_leader(const struct tc_protocol *protocol, const struct tc_protocol_env *env, uint64_t view)
{
    return env->leader ? env->leader(env->cluster, view) : protocol->leader(protocol, env->cluster, view);
}

uint32_t tc_protocol_quorum(const struct tc_protocol *protocol, const struct tc_cluster *cluster)
{
    return cluster->quorum ? cluster->quorum : protocol->quorum(protocol, cluster);
}

uint32_t tc_protocol_quorum_of(const struct tc_protocol *protocol, const struct tc_cluster *cluster, enum tc_kind kind,
                               enum tc_phase phase)
{
    const uint32_t own = !cluster->quorum && protocol->quorum_of
                             ? protocol->quorum_of(protocol, cluster, tc_kind_counted(kind), phase)
                             : 0;
    return own ? own : tc_protocol_quorum(protocol, cluster);
}

const char *tc_protocol_phase_name(const struct tc_protocol *protocol, enum tc_phase phase)
{
    const bool is_own = protocol && phase >= TC_PHASE_OWN && phase - TC_PHASE_OWN < protocol->own_phase_count;
    return is_own ? protocol->own_phases[phase - TC_PHASE_OWN] : tc_phase_name(phase);
}

int tc_protocol_phase_find(const struct tc_protocol *protocol, const char *name)
{
    for (int i = 0; protocol && i < protocol->own_phase_count; i++)
        if (strcmp(protocol->own_phases[i], name) == 0)
            return TC_PHASE_OWN + i;
    return tc_phase_parse(name);
}

uint8_t tc_protocol_phase_rank(const struct tc_protocol *protocol, enum tc_phase phase)
{
    static const uint8_t usual[] = {TC_PHASE_PREVOTE, TC_PHASE_PREPARE, TC_PHASE_PRECOMMIT,
                                    TC_PHASE_COMMIT,  TC_PHASE_DECIDE,  TC_PHASE_NONE};
    const uint8_t *order = protocol->phase_order ? protocol->phase_order : usual;
    uint8_t rank = 0;
    if (phase == TC_PHASE_NONE || (!protocol->phase_order && protocol->own_phase_count > 0))
        return phase != TC_PHASE_NONE;
    while (order[rank] != TC_PHASE_NONE && order[rank] != phase)
        rank++;
    return rank + 1;
}

uint32_t tc_protocol_faults_max(uint32_t n)
{
    return n > 0 ? (n - 1) / 3 : 0;
}

uint32_t tc_protocol_bearable(const struct tc_cluster *cluster)
{
    const uint32_t most = tc_protocol_faults_max(tc_cluster_voters(cluster));
    return cluster->f < most ? cluster->f : most;
}

/* The key omits link, signature and MAC, so that a retransmission, or a copy signed anew, gets the same random
 * draws. */
void tc_message_set_key(struct tc_message *m)
{
    if (m->statement_count == 0) {
        m->key = tc_random_mix_bytes(TC_KIND_OTHER, m->frame);
        return;
    }
    const struct tc_statement *s = m->statements;
    const uint64_t what = (uint64_t)s->kind << 32 | (uint64_t)s->phase << 24 | (uint64_t)s->type << 16 | s->signer;
    uint64_t h = tc_random_mix(s->has_view ? s->view + 1 : 0, what);
    const uint64_t sequence = s->has_sequence ? s->sequence + 1 : 0;
    if (s->value.state == TC_VALUE_BYTES) {
        /* This runs for every message: eight bytes of the digest, which is random already, share one mix with the
         * sequence. Different sequences with the same digest still give different words. */
        h = tc_random_mix(h, sequence * UINT64_C(0x9e3779b97f4a7c15) + tc_load_le(s->value.bytes, 8));
    } else if (s->value.state == TC_VALUE_ABSENT) {
        const size_t shown = s->body.len < KEY_BODY_MAX ? s->body.len : KEY_BODY_MAX;
        h = tc_random_mix(tc_random_mix(h, sequence), s->body.len);
        h = tc_random_mix_bytes(h, (struct tc_slice){s->body.data, shown});
    } else {
        h = tc_random_mix(tc_random_mix(h, sequence), s->value.state);
    }
    m->key = s->kind == TC_KIND_REQUEST ? tc_random_mix(h, s->slot) : h;
}

void tc_cluster_defaults(struct tc_cluster *c)
{
    if (!c->id[0])
        (void)snprintf(c->id, sizeof c->id, "turncoat");
    c->n = c->n ? c->n : 4;
    c->f = c->f ? c->f : tc_protocol_faults_max(tc_cluster_voters(c));
    c->checkpoint_interval = c->checkpoint_interval ? c->checkpoint_interval : 128;
    if (!c->window)
        c->window = c->checkpoint_interval > 128 ? 2 * c->checkpoint_interval : 256;
    c->batch_max = c->batch_max ? c->batch_max : 64;
    c->pipeline_max = c->pipeline_max ? c->pipeline_max : 16;
    c->view_timeout_ns = c->view_timeout_ns ? c->view_timeout_ns : UINT64_C(500000000);
    c->view_timeout_max_ns = c->view_timeout_max_ns ? c->view_timeout_max_ns : UINT64_C(8000000000);
    if (c->view_timeout_max_ns < c->view_timeout_ns)
        c->view_timeout_max_ns = c->view_timeout_ns;
}

void tc_protocol_reset(const struct tc_protocol *protocol, uint64_t audit_max)
{
    if (protocol->reset)
        protocol->reset(protocol, audit_max);
}

int tc_protocol_apply_settings(const struct tc_protocol *protocol, const struct tc_cluster *cluster,
                               struct tc_error *err)
{
    if (protocol->configure)
        return protocol->configure(protocol, cluster, err);
    return cluster->settings[0] ? tc_error_set(err, TC_EUSAGE, "settings: %s has none", protocol->name) : 0;
}

int tc_protocol_set_groups(const struct tc_protocol *protocol, struct tc_cluster *cluster, struct tc_error *err)
{
    return protocol->set_groups ? protocol->set_groups(protocol, cluster, err) : 0;
}

bool tc_protocol_read_reply(const struct tc_protocol *protocol, const struct tc_observation *message,
                            struct tc_observation *out)
{
    const struct tc_message *m = message->kind == TC_OBS_MESSAGE ? message->message.message : NULL;
    const struct tc_statement *s = m && m->statement_count > 0 ? &m->statements[0] : NULL;
    if (protocol->decided_by != TC_DECIDED_BY_REPLIES || !s || s->kind != TC_KIND_REPLY || !message->message.sent ||
        m->touched || m->from >= TC_REPLICAS_MAX || !s->has_sequence)
        return false;
    *out = (struct tc_observation){.kind = TC_OBS_EXECUTED, .node = m->from, .time_ns = message->time_ns, .text = ""};
    out->incarnation = message->incarnation;
    out->executed.view = s->view;
    out->executed.sequence = s->sequence;
    out->executed.value = s->value;
    out->executed.origin = TC_EXEC_EXECUTED;
    return true;
}
