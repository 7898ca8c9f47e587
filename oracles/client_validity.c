/* Client validity: a client requested every operation that a correct replica applies: a request with that digest
 * and the client's valid signature was seen in a message.
 *
 * A request that a correct client sent on its own link, unchanged, needs no verification. One that is first seen inside
 * another node's message is verified then, within a budget of time. Null and configuration operations have no
 * client. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/table.h"
#include "proxy/base/random.h"

#define WINDOW          65536
#define VERIFY_FIRST    256      /* verifications always allowed … */
#define VERIFY_EVERY_NS 2000000u /* … and one more for each of these: at most 2.5 % of one core */

enum standing { UNVERIFIED = 0, VALID, INVALID };

struct row {
    uint8_t digest[TC_VALUE_SIZE];
    uint8_t standing;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_table *rows;
    uint64_t verified, judged, unjudged;
};

static bool client_validity_init(struct tc_oracle *o)
{
    o->rows = tc_table_new(WINDOW, sizeof(struct row));
    return o->rows != NULL;
}

static void client_validity_release(struct tc_oracle *o)
{
    tc_table_free(o->rows);
}

/* Of all its bytes: a faulty client may sign two values that differ in one bit. */
static uint64_t operation_key(const uint8_t *digest)
{
    return tc_random_fold_bytes(1, (struct tc_slice){digest, TC_VALUE_SIZE});
}

/* Whether a correct client sent the request on its own link. */
static bool is_sent_by_client(const struct tc_oracle *o, const struct tc_observation *observation, uint32_t index)
{
    const struct tc_message *m = observation->message.message;
    return index == 0 && observation->message.sent && !m->touched && m->from == m->statements[0].signer &&
           m->from >= TC_CLIENT_FIRST && !tc_nodeset_has(&o->env->faults->signed_for, m->from);
}

static void record_request(struct tc_oracle *o, const struct tc_observation *observation, uint32_t index)
{
    const struct tc_statement *s = &observation->message.message->statements[index];
    bool fresh;
    struct row *row = tc_table_put(o->rows, operation_key(s->value.bytes), &fresh);
    if (fresh)
        memcpy(row->digest, s->value.bytes, TC_VALUE_SIZE);
    else if (row->standing == VALID || memcmp(row->digest, s->value.bytes, TC_VALUE_SIZE) != 0)
        return;
    if (is_sent_by_client(o, observation, index)) {
        row->standing = VALID;
        return;
    }
    row->standing = UNVERIFIED; /* the bad signature of another copy does not invalidate this one */
    if (o->verified >= VERIFY_FIRST + observation->time_ns / VERIFY_EVERY_NS)
        return;
    o->verified++;
    int status =
        s->signature.len > 0 ? o->env->protocol->verify(o->env->protocol, &o->env->protocol_env, s) : TC_ESIGNATURE;
    if (status == 0)
        row->standing = VALID;
    /* only the receiver can check a MAC: some MACs of the vector may be valid */
    else if (status == TC_ESIGNATURE && o->env->protocol_env.cluster->request_authentication == TC_AUTH_SIGNATURE)
        row->standing = INVALID;
}

static void report_unrequested(struct tc_oracle *o, const struct tc_observation *observation,
                               const struct tc_operation *op, bool seen)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_client_validity, observation->time_ns, "unrequested");
    tc_nodeset_add(&f.suspects, observation->node);
    f.has_view = f.has_sequence = true;
    f.view = observation->executed.view;
    f.sequence = observation->executed.sequence;
    struct tc_value digest = {.state = TC_VALUE_BYTES};
    memcpy(digest.bytes, op->digest, TC_VALUE_SIZE);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "sequence %s: %s applied request %" PRIu64 " (%s",
                tc_say_number(observation->executed.sequence).text, tc_say_who(observation->node).text, op->timestamp,
                tc_say_value(&digest).text);
    tc_text_add(&t, seen ? ") without the signature of " : ") that was never requested by ");
    tc_text_add(&t, "%s", tc_say_who(op->client).text);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64, observation->executed.sequence);
    o->env->report(o->env->judge, &f);
}

static void check_operation(struct tc_oracle *o, const struct tc_observation *observation,
                            const struct tc_operation *op)
{
    const struct row *row = tc_table_find(o->rows, operation_key(op->digest));
    if (row && memcmp(row->digest, op->digest, TC_VALUE_SIZE) != 0)
        row = NULL;
    /* A description may lack requests, or give them other digests: one must have been found first. */
    const bool is_unread = o->env->protocol->may_hide_requests && o->judged == 0;
    if (row ? row->standing == UNVERIFIED : is_unread || tc_table_forgotten(o->rows) > 0) {
        o->unjudged++;
        return;
    }
    o->judged++;
    if (!row || row->standing == INVALID)
        report_unrequested(o, observation, op, row != NULL);
}

static void client_validity_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE) {
        const struct tc_message *m = observation->message.message;
        for (uint32_t i = 0; i < m->statement_count; i++)
            if (m->statements[i].kind == TC_KIND_REQUEST && m->statements[i].value.state == TC_VALUE_BYTES)
                record_request(o, observation, i);
        return;
    }
    if (!tc_oracle_judges(o->env, observation->node) || observation->executed.origin != TC_EXEC_EXECUTED ||
        !o->env->has_messages || !o->env->links_complete)
        return;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++)
        if (observation->executed.operations[i].fresh)
            check_operation(o, observation, &observation->executed.operations[i]);
}

static void client_validity_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->judged;
    snprintf(result->unit, sizeof result->unit, "operations");
    if (!o->env->has_messages || !o->env->has_executions || !o->env->links_complete) {
        tc_oracle_not_judged(result, !o->env->has_messages     ? "messages are not seen"
                                     : !o->env->has_executions ? "no replica reports its decisions"
                                                               : "traffic bypasses the proxy");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s operations traced to their clients' signatures", tc_say_number(o->judged).text);
    if (o->unjudged)
        tc_text_add(&t, ", %" PRIu64 " not (signature not checked, or seen too long ago)", o->unjudged);
}

const struct tc_oracle_class tc_oracle_client_validity = {
    .name = "client-validity",
    .summary = "every operation that a correct replica applies has its client's signature",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED),
    .kinds = TC_KIND_BIT(TC_KIND_REQUEST),
    .needs_links = true,
    .size = sizeof(struct tc_oracle),
    .init = client_validity_init,
    .observe = client_validity_observe,
    .finish = client_validity_finish,
    .release = client_validity_release,
};
