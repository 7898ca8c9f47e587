#include "certificate.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "agreement.h"
#include "proxy/protocol/fields.h"

/* The message with the certificates to count. A new view has hundreds of statements with dozens of certificates. If
 * `nested`, each statement follows what it is part of (as decoders order them), so that the search for a certificate's
 * parts can end early. */
struct counted {
    const struct tc_oracle_env *env;
    const struct tc_message *m;
    bool nested;
};

/* One certificate while it is being counted. */
struct count {
    const struct tc_oracle_env *env;
    uint8_t carrier;                              /* the type of the statement that contains the members */
    struct tc_nodeset members;                    /* distinct members with a valid signature */
    struct tc_nodeset unverified;                 /* members with a statement that is neither valid nor invalid */
    uint32_t nameless;                            /* statements of a row that does not read the signer */
    uint32_t total, unread;                       /* statements; those of them whose row fits none of their fields */
    bool undecided;                               /* a key or the budget was missing */
    bool has_strangers;                           /* a signer is no replica of the cluster file */
    bool has_repeated, has_forged, has_unrelated; /* why other statements did not count */
};

/* Each defect gets through where another check is missing. */
static const char *name_defect(const struct count *count)
{
    if (count->has_unrelated)
        return "unrelated-vote";
    if (count->has_forged)
        return "wrong-signature";
    if (count->has_repeated)
        return "repeated-signer";
    return count->has_strangers ? "unknown-signer" : "too-few-signers";
}

/* `is_complete`: the statement has all the parts that its certificate names. */
static void count_member(struct count *count, const struct tc_statement *s, bool is_complete)
{
    const bool is_stranger = s->signer >= count->env->protocol_env.cluster->n;
    count->has_strangers |= is_stranger;
    count->nameless += count->env->protocol->has_partial_rows && s->signer == TC_NODE_NONE;
    count->has_repeated |= !is_stranger && tc_nodeset_has(&count->members, s->signer);
    if (is_stranger || tc_nodeset_has(&count->members, s->signer))
        return;
    if (!count->env->protocol->rows[s->type].is_signed || !is_complete) {
        tc_nodeset_add(&count->unverified, s->signer);
        return;
    }
    const int status = tc_votes_check_carried(count->env->votes, s);
    count->has_forged |= status == TC_ESIGNATURE;
    if (status == TC_ESIGNATURE)
        return;
    tc_nodeset_add(status == 0 ? &count->members : &count->unverified, s->signer);
    count->undecided |= status != 0;
}

/* Ends one certificate: true unless members are provably missing. */
static bool has_enough_members(const struct count *count, const struct tc_statement *s, const char *name,
                               struct tc_certificate_flaw *flaw)
{
    const struct tc_protocol *protocol = count->env->protocol;
    const struct tc_protocol_env *env = &count->env->protocol_env;
    const struct tc_power_set *powers = env->powers ? tc_powers_of(env->powers, s) : NULL;
    const uint32_t quorum = tc_protocol_quorum_of(protocol, env->cluster, s->kind, s->phase);
    if (env->powers && !powers && !(protocol->logs_members && s->has_sequence)) {
        flaw->untold_count++;
        return true;
    }
    flaw->checked++;
    if (tc_is_quorum_for(protocol, env, &count->members, s))
        return true;
    struct tc_nodeset possible = count->members;
    tc_nodeset_union(&possible, &count->unverified);
    /* If no statement can be read, the row is wrong. Beside one that can, the others are padding. */
    const uint32_t nameless = count->total > 0 && count->unread == count->total ? count->total : count->nameless;
    if (tc_is_quorum_for(protocol, env, &possible, s) ||
        (nameless > 0 && (env->powers || tc_nodeset_count(&possible) + nameless >= quorum))) {
        flaw->undecided |= count->undecided;
        flaw->unsigned_count += !count->undecided;
        return true;
    }
    flaw->what = *s;
    flaw->defect = name_defect(count);
    flaw->members = possible;
    flaw->has_strangers = count->has_strangers;
    struct tc_text t = tc_text_begin(flaw->text, sizeof flaw->text);
    tc_text_add(&t, "%s", name);
    if (s->has_view)
        tc_text_add(&t, " of view %" PRIu64, s->view);
    if (s->has_sequence)
        tc_text_add(&t, "%s sequence %s", s->has_view ? "," : " of", tc_say_number(s->sequence).text);
    tc_text_add(&t, " has %" PRIu32 " distinct members%s (%s", tc_nodeset_count(&possible),
                tc_nodeset_empty(&count->unverified) ? " with a valid signature" : "", tc_say_nodes(&possible).text);
    if (powers && protocol->quorum_power)
        tc_text_add(&t, ") and a voting power of %" PRIu64 " of %" PRIu64 "; %" PRIu64 " are needed",
                    tc_powers_sum(powers, &possible), powers->total,
                    tc_powers_needed(protocol, powers, s->kind, s->phase));
    else if (powers)
        tc_text_add(&t, ") and %.1f %% of the voting power, more than two thirds are needed",
                    100.0 * (double)tc_powers_sum(powers, &possible) / (double)powers->total);
    else
        tc_text_add(&t, "), %" PRIu32 " are needed", quorum);
    return false;
}

/* Whether it has fields, and its row fits none of them. */
static bool is_unread(const struct tc_statement *s)
{
    if (s->signer != TC_NODE_NONE || s->view != 0 || s->sequence != 0 || s->value.state == TC_VALUE_BYTES)
        return false;
    for (size_t i = 0; s->fields.base && i < tc_fields_count(s->fields); i++)
        if (tc_fields_length(s->fields, tc_fields_name(s->fields, i)) > 0)
            return true;
    return false;
}

/* Whether it has neither signer nor signature, although the protocol file has read both in this place before. */
static bool is_padding(const struct count *count, const struct tc_statement *s)
{
    const struct tc_votes *votes = count->env->votes;
    return count->env->protocol->has_partial_rows && s->signer == TC_NODE_NONE && s->signature.len == 0 &&
           tc_votes_reads_part(votes, s->type, TC_PART_AS_MEMBER) &&
           tc_votes_reads_part(votes, count->carrier, TC_PART_MEMBERS);
}

/* Counts `s` as a member unless it is for something else than `what`. A part that only one of them has is no
 * difference where a row may lack it. */
static void count_if_same(struct count *count, const struct tc_statement *s, const struct tc_statement *what)
{
    const bool has_partial_rows = count->env->protocol->has_partial_rows;
    const bool by_view = s->kind == TC_KIND_VIEW_CHANGE;
    const bool lacks_view = has_partial_rows && s->has_view != what->has_view;
    const bool lacks_sequence = has_partial_rows && !by_view && s->has_sequence != what->has_sequence;
    const bool lacks_value =
        has_partial_rows && !by_view && (s->value.state == TC_VALUE_ABSENT) != (what->value.state == TC_VALUE_ABSENT);
    const bool has_same_view = lacks_view || s->view == what->view;
    const bool has_same_rest =
        by_view || (s->epoch == what->epoch && (lacks_sequence || s->sequence == what->sequence) &&
                    (lacks_value || tc_values_equal(&s->value, &what->value)));
    count->total++;
    if (is_padding(count, s))
        return;
    count->unread += has_partial_rows && is_unread(s);
    if (has_same_view && has_same_rest)
        count_member(count, s, !lacks_view && !lacks_sequence && !lacks_value);
    else
        count->has_unrelated = true;
}

/* Whether every statement directly follows what it is part of, or another such part with all its own parts. */
static bool is_in_nested_order(const struct tc_message *m)
{
    for (uint32_t i = 1; i < m->statement_count; i++) {
        const uint32_t parent = m->statements[i].parent;
        uint32_t at = i - 1;
        while (at > parent && at < i)
            at = m->statements[at].parent;
        if (at != parent)
            return false;
    }
    return true;
}

/* Whether statement i can still be part of the earlier statement `index`. */
static bool is_part_of(const struct counted *c, uint32_t index, uint32_t i)
{
    return i < c->m->statement_count && !(c->nested && c->m->statements[i].parent < index);
}

/* Counts the signers that a certificate names under its own signature. A description may give neither signature
 * nor names. */
static void count_named(struct count *count, const struct tc_statement *certificate)
{
    const struct tc_oracle_env *env = count->env;
    const uint32_t n = env->protocol_env.cluster->n;
    const struct tc_message_row *row = &env->protocol->rows[certificate->type];
    const bool is_threshold = row->is_aggregate && !row->has_signers; /* only a quorum can make its signature */
    const bool reads_signers = is_threshold || tc_votes_reads_part(env->votes, certificate->type, TC_PART_SIGNERS);
    int status = TC_ESIGNATURE;
    if (certificate->signature.len > 0)
        status = tc_votes_check(env->votes, certificate);
    else if (!tc_votes_reads_part(env->votes, certificate->type, TC_PART_SIGNATURE))
        status = row->is_signed ? TC_EKEY : 0;
    if (!reads_signers)
        count->nameless = n;
    count->has_forged |= status == TC_ESIGNATURE && certificate->signature.len > 0;
    if (status == TC_ESIGNATURE)
        return;
    count->undecided |= status != 0;
    for (uint32_t i = 0; i < n; i++)
        if (is_threshold || tc_nodeset_has(&certificate->signers, i))
            tc_nodeset_add(status == 0 && certificate->signature.len > 0 ? &count->members : &count->unverified, i);
}

/* Checks a certificate statement by the votes embedded in it or, if it has none, by the signers that it names. */
static bool is_object_valid(const struct counted *c, uint32_t index, struct tc_certificate_flaw *flaw)
{
    const struct tc_oracle_env *env = c->env;
    const struct tc_message *m = c->m;
    const struct tc_statement *certificate = &m->statements[index];
    struct count count = {.env = env, .carrier = certificate->type};
    bool shows_votes = false;
    for (uint32_t i = index + 1; is_part_of(c, index, i); i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->parent != index)
            continue;
        shows_votes |= s->kind == TC_KIND_VOTE;
        if (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE)
            count_if_same(&count, s, certificate);
    }
    if (!shows_votes)
        count_named(&count, certificate);
    return has_enough_members(&count, certificate, "the certificate", flaw);
}

/* Checks the statements of one kind directly inside statement `index` as one certificate for what the first of them
 * says. True if there are none. */
static bool are_children_valid(const struct counted *c, uint32_t index, enum tc_kind kind,
                               struct tc_certificate_flaw *flaw)
{
    const struct tc_message *m = c->m;
    struct count count = {.env = c->env, .carrier = m->statements[index].type};
    const struct tc_statement *first = NULL;
    for (uint32_t i = index + 1; is_part_of(c, index, i); i++) {
        const struct tc_statement *s = &m->statements[i];
        /* A further row of the same message is its sender's own share, and no set. */
        const bool is_share = s->fields.base && s->fields.base == m->statements[index].fields.base &&
                              s->type != m->statements[index].type;
        if (s->parent != index || s->kind != kind || is_share)
            continue;
        if (!first)
            first = s;
        count_if_same(&count, s, kind == TC_KIND_VIEW_CHANGE ? &m->statements[index] : first);
    }
    if (!first)
        return true;
    return has_enough_members(&count, first, kind == TC_KIND_VIEW_CHANGE ? "the set of view changes" : "the checkpoint",
                              flaw);
}

/* Many programs read an empty object in a view change as "nothing was prepared", and a leader passes it on as signed.
 */
static bool is_empty_report(const struct counted *c, uint32_t index)
{
    const struct tc_protocol *protocol = c->env->protocol;
    const struct tc_statement *all = c->m->statements, *s = &all[index];
    if (index == 0 || all[s->parent].kind != TC_KIND_VIEW_CHANGE || s->view != 0 || s->sequence != 0)
        return false;
    if (s->value.state == TC_VALUE_BYTES || (protocol->has_partial_rows && !protocol->rows[s->type].reads_value))
        return false;
    for (uint32_t i = index + 1; is_part_of(c, index, i); i++)
        if (all[i].parent == index)
            return false;
    return s->signature.len == 0 && tc_nodeset_empty(&s->signers);
}

bool tc_certificates_valid(const struct tc_oracle_env *env, const struct tc_message *m,
                           struct tc_certificate_flaw *flaw)
{
    const struct counted c = {.env = env, .m = m, .nested = is_in_nested_order(m)};
    memset(flaw, 0, sizeof *flaw);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        bool valid = true;
        if ((s->kind == TC_KIND_CERTIFICATE && !is_empty_report(&c, i)) ||
            (s->kind == TC_KIND_NEW_VIEW && env->protocol->rows[s->type].is_aggregate))
            valid = is_object_valid(&c, i, flaw);
        else if (s->kind == TC_KIND_VIEW_CHANGE || s->kind == TC_KIND_SYNC)
            valid = are_children_valid(&c, i, TC_KIND_CHECKPOINT, flaw);
        else if (s->kind == TC_KIND_NEW_VIEW)
            valid = are_children_valid(&c, i, TC_KIND_VIEW_CHANGE, flaw);
        if (!valid)
            return false;
    }
    return true;
}

bool tc_certificate_valid(const struct tc_oracle_env *env, const struct tc_message *m, uint32_t index,
                          struct tc_certificate_flaw *flaw)
{
    assert(index < m->statement_count && m->statements[index].kind == TC_KIND_CERTIFICATE);
    const struct counted c = {.env = env, .m = m};
    memset(flaw, 0, sizeof *flaw);
    return is_object_valid(&c, index, flaw);
}
