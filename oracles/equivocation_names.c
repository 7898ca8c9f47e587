#include "equivocation_names.h"

#include <stdlib.h>

#include "oracles/facts/frames.h"
#include "oracles/facts/table.h"
#include "proxy/base/noun.h"
#include "proxy/protocol/roles.h"

#define VOTES_MAX   16384
#define FRAMES_SIZE ((size_t)8 << 20)

struct tc_named_votes {
    struct tc_table *table; /* of struct vote */
    struct tc_frames *frames;
    struct tc_arena arena;
};

struct vote {
    struct tc_value name;
    uint64_t frame;
    bool is_resolved, is_reported;
};

struct tc_named_votes *tc_named_votes_new(void)
{
    struct tc_named_votes *votes = calloc(1, sizeof *votes);
    if (!votes)
        return NULL;
    tc_arena_init(&votes->arena, TC_MESSAGE_ARENA_MAX);
    votes->table = tc_table_new(VOTES_MAX, sizeof(struct vote));
    votes->frames = tc_frames_new(FRAMES_SIZE);
    if (votes->table && votes->frames)
        return votes;
    tc_named_votes_free(votes);
    return NULL;
}

void tc_named_votes_free(struct tc_named_votes *votes)
{
    if (!votes)
        return;
    tc_table_free(votes->table);
    tc_frames_free(votes->frames);
    tc_arena_free(&votes->arena);
    free(votes);
}

/* A correct replica does not answer for a message that turncoat changed. */
static bool is_attributable(const struct tc_oracle_env *env, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    return s->kind == TC_KIND_VOTE && s->signer < env->protocol_env.cluster->n && (s->has_view || s->has_sequence) &&
           (!m->touched || tc_nodeset_has(&env->faults->signed_for, s->signer)) &&
           ((env->protocol->has_one_proposer && s->has_view) || !tc_votes_has_many_proposers(env->votes));
}

static bool is_genuine(struct tc_named_votes *votes, const struct tc_oracle_env *env, const struct tc_kept_frame *kept)
{
    struct tc_message m = {.from = kept->from, .to = kept->to, .touched = true};
    tc_arena_reset(&votes->arena);
    return tc_protocol_decode(env->protocol, &env->protocol_env, kept->bytes, &votes->arena, &m) == 0 &&
           tc_votes_check(env->votes, m.statements) == 0;
}

static void describe_pair(const struct tc_message *m, const struct tc_kept_frame frames[static 2],
                          const struct tc_value names[static 2], struct tc_finding *f)
{
    const struct tc_statement *s = m->statements;
    const bool is_signed = s->signature.len > 0;
    tc_finding_begin(f, &tc_oracle_equivocation, frames[1].time_ns, "two-values");
    f->roles = tc_roles_of(s->kind, s->phase);
    tc_nodeset_add(&f->suspects, s->signer);
    f->has_view = s->has_view;
    f->view = s->view;
    f->has_sequence = s->has_sequence;
    f->sequence = s->sequence;
    struct tc_text t = tc_text_begin(f->text, sizeof f->text);
    tc_text_add(&t, "%s", tc_say_who(s->signer).text);
    tc_text_add(&t, " %s two %ss for ", is_signed ? "signed" : "sent", tc_noun_of_type(m->type).text);
    tc_text_place(&t, NULL, s->has_view ? &s->view : NULL, s->has_sequence ? &s->sequence : NULL);
    tc_text_add(&t, ", one of them for a value that was not proposed");
    for (size_t i = 0; i < 2; i++) {
        t = tc_finding_message(f, frames[i].time_ns, frames[i].from, frames[i].to, s->signer, frames[i].bytes,
                               is_signed);
        tc_text_add(&t, "%s that names %s", tc_noun_of_type(m->type).text, tc_say_value(&names[i]).text);
    }
}

bool tc_named_votes_observe(struct tc_named_votes *votes, const struct tc_oracle_env *env,
                            const struct tc_observation *observation, struct tc_finding *finding)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    struct tc_kept_frame frames[2] = {[1] = {observation->time_ns, m->from, m->to, m->frame}};
    struct vote now = {.is_resolved = s->value.state != TC_VALUE_ABSENT};
    bool is_first;
    if (!is_attributable(env, m) || !env->protocol->read_name(env->protocol, s, &now.name) ||
        now.name.state != TC_VALUE_BYTES)
        return false;
    const uint64_t column =
        (uint64_t)s->signer << 16 | (uint64_t)s->type << 8 | (uint64_t)s->has_view << 1 | s->has_sequence;
    struct vote *first =
        tc_table_put(votes->table, tc_random_mix(tc_table_key(s->epoch, s->view, s->sequence), column), &is_first);
    if (!is_first) {
        const bool is_same = tc_digest_same(first->name.bytes, now.name.bytes);
        first->is_resolved |= is_same && now.is_resolved;
        /* Two unknown names may lack a part of their slot, which only their proposals would tell. */
        if (is_same || first->is_reported || first->is_resolved == now.is_resolved ||
            tc_votes_check(env->votes, s) != 0)
            return false;
        first->is_reported =
            tc_frames_get(votes->frames, first->frame, &frames[0]) && is_genuine(votes, env, &frames[0]);
    }
    if (first->is_reported) {
        describe_pair(m, frames, (const struct tc_value[]){first->name, now.name}, finding);
        return true;
    }
    now.frame = tc_frames_put(votes->frames, observation->time_ns, m->from, m->to, m->frame);
    *first = now;
    return false;
}
