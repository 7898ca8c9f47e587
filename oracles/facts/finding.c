/* Helpers with which oracles write their findings. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "oracles.h"
#include "proxy/base/noun.h"
#include "proxy/protocol/roles.h"

void tc_finding_begin(struct tc_finding *f, const struct tc_oracle_class *oracle, uint64_t time_ns, const char *cause)
{
    memset(f, 0, sizeof *f);
    f->oracle = oracle->name;
    f->property = oracle->property;
    f->needs_memory = oracle->needs_memory;
    f->time_ns = time_ns;
    tc_finding_set_cause(f, cause);
}

void tc_finding_set_cause(struct tc_finding *f, const char *cause)
{
    assert(strlen(cause) < sizeof f->cause);
    snprintf(f->cause, sizeof f->cause, "%s", cause);
}

static struct tc_text append_evidence(struct tc_finding *f, struct tc_evidence evidence)
{
    static char nowhere[1]; /* a text of size 1 is empty and never changes */
    if (f->evidence_count == TC_EVIDENCE_MAX)
        return (struct tc_text){.buffer = nowhere, .size = sizeof nowhere};
    struct tc_evidence *at = &f->evidence[f->evidence_count++];
    *at = evidence;
    return tc_text_begin(at->text, sizeof at->text);
}

struct tc_text tc_finding_message(struct tc_finding *f, uint64_t time_ns, uint16_t from, uint16_t to, uint16_t signer,
                                  struct tc_slice frame, bool signature_valid)
{
    return append_evidence(f, (struct tc_evidence){.time_ns = time_ns,
                                                   .from = from,
                                                   .to = to,
                                                   .signer = signer,
                                                   .frame = frame,
                                                   .signature_valid = signature_valid});
}

struct tc_text tc_finding_fact(struct tc_finding *f, uint64_t time_ns, uint16_t node)
{
    return append_evidence(
        f, (struct tc_evidence){.time_ns = time_ns, .from = node, .to = TC_NODE_NONE, .signer = TC_NODE_NONE});
}

static void add_vote_words(struct tc_text *t, const char *name, uint16_t signer, const struct tc_slot *slot,
                           const struct tc_value *value)
{
    tc_text_add(t, "%s of %s", name, tc_say_who(signer).text);
    if (slot->has_view)
        tc_text_add(t, " for view %" PRIu64, slot->view);
    if (slot->has_sequence)
        tc_text_add(t, "%s sequence %s", slot->has_view ? "," : " for", tc_say_number(slot->sequence).text);
    tc_text_add(t, ": %s", tc_say_value(value).text);
}

bool tc_finding_vote_to(struct tc_finding *f, const struct tc_oracle_env *env, struct tc_slot *slot, uint8_t column,
                        uint8_t value, uint16_t signer, uint16_t to)
{
    const bool offered = tc_votes_offered(env->votes, slot, column, value, signer, to);
    if (!tc_finding_vote(f, env, slot, column, value, signer))
        return false;
    struct tc_evidence *last = &f->evidence[f->evidence_count - 1];
    if (offered && last->from == signer)
        last->to = to;
    return true;
}

bool tc_finding_vote(struct tc_finding *f, const struct tc_oracle_env *env, struct tc_slot *slot, uint8_t column,
                     uint8_t value, uint16_t signer)
{
    if (f->evidence_count == TC_EVIDENCE_MAX)
        return false;
    int status = tc_votes_verify(env->votes, slot, column, value, signer);
    struct tc_kept_frame kept;
    if (!tc_votes_frame(env->votes, slot, column, value, signer, &kept))
        return false;
    struct tc_text t = tc_finding_message(f, kept.time_ns, kept.from, kept.to, signer, kept.bytes, status == 0);
    add_vote_words(&t, tc_votes_column_name(env->votes, column), signer, slot, &slot->values[value]);
    return true;
}

void tc_finding_describe(struct tc_text *t, const struct tc_oracle_env *env, const struct tc_statement *s,
                         const char *name)
{
    uint8_t column = tc_votes_column(env->votes, s);
    struct tc_slot slot = {
        .view = s->view, .sequence = s->sequence, .has_view = s->has_view, .has_sequence = s->has_sequence};
    add_vote_words(t, column == TC_NO_COLUMN ? tc_noun_of_type(name).text : tc_votes_column_name(env->votes, column),
                   s->signer, &slot, &s->value);
}

void tc_finding_place(struct tc_finding *f, const struct tc_statement *s)
{
    f->roles = tc_roles_of(s->kind, s->phase);
    f->has_view = true;
    f->view = s->view;
    f->has_sequence = s->has_sequence;
    f->sequence = s->sequence;
}

void tc_oracle_not_judged(struct tc_oracle_result *result, const char *reason)
{
    result->status = TC_NOT_JUDGED;
    snprintf(result->reason, sizeof result->reason, "%s", reason);
}
