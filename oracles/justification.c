/* Justification: every message of a correct replica must follow, by the protocol's rules, from the messages that
 * it sent before and all that were offered to it. The protocol defines the rules (protocol->justifier). This file
 * selects the replicas and collects the evidence.
 *
 * Not judged where traffic bypasses the proxy: a replica may then have received messages that were not seen. Nor is
 * it judged if a step lacks its grounds and these may lie in a message that was not read. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/unread.h"
#include "proxy/base/bytes.h"
#include "proxy/base/noun.h"
#include "proxy/protocol/roles.h"

#define UNJUDGED_MAX                                                                                                   \
    9 /* with more unjudged statements than this for each judged one, the oracle does not judge the run */

#define RULES_MAX         32 /* of a described protocol: its phases and a few more */
#define FINDINGS_PER_RULE 2
#define GROUP_BYTES       16 /* left free in a finding's text, because the judge may put its group before it */

/* How often one rule of a described protocol was broken. */
struct broken_rule {
    const char *name;
    uint64_t breaches;
    bool is_unprovoked;      /* the first time, no fault had taken effect */
    struct tc_nodeset named; /* the replicas that have broken it since their last start */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct broken_rule rules[RULES_MAX];
    uint32_t rule_count;
    struct tc_justifier *justifier;
    const struct tc_observation *now; /* the observation being judged */
    uint64_t breaches, excused;
    uint64_t early;       /* breaches from before all links were taken over */
    uint64_t unexplained; /* breaches that may rest on messages that were not read */
    bool has_withheld;    /* the attack has kept a message back; that counts as effective only later */
    bool has_proposal;
    const char *longest_type; /* of the messages that are neither proposals nor votes; NULL: there was none */
    size_t longest_len;
    bool bypassed; /* a link was spliced: nothing more is judged */
};

static void add_supporting_vote(struct tc_finding *f, const struct tc_oracle_env *env, struct tc_slice frame,
                                uint64_t time_ns, const char *how)
{
    struct tc_arena arena;
    tc_arena_init(&arena, 64u << 20);
    struct tc_message m = {.touched = true}; /* it may be an attack's */
    bool decoded =
        tc_protocol_decode(env->protocol, &env->protocol_env, frame, &arena, &m) == 0 && m.statement_count > 0;
    const struct tc_statement *s = decoded ? &m.statements[0] : NULL;
    bool valid = s && s->signature.len > 0 && env->protocol->verify(env->protocol, &env->protocol_env, s) == 0;
    struct tc_text t =
        tc_finding_message(f, time_ns, m.sender, TC_NODE_NONE, s ? s->signer : TC_NODE_NONE, frame, valid);
    if (s)
        tc_finding_describe(&t, env, s, m.type);
    tc_text_add(&t, " (%s)", how);
    tc_arena_free(&arena);
}

/* The slot of a breach; NULL if the vote store does not have it (any more). */
static struct tc_slot *finding_slot(const struct tc_oracle_env *env, const struct tc_finding *f,
                                    const struct tc_breach *breach)
{
    const struct tc_statement *s = breach->statement;
    const struct tc_statement place = {.kind = TC_KIND_PROPOSE,
                                       .epoch = s ? s->epoch : 0,
                                       .has_view = true,
                                       .view = breach->sequence ? breach->view : f->view,
                                       .has_sequence = true,
                                       .sequence = breach->sequence ? breach->sequence : f->sequence,
                                       .slot = 1};
    const bool named = breach->sequence || (f->has_view && f->has_sequence);
    struct tc_slot *slot = named ? tc_votes_slot(env->votes, &place) : NULL;
    return slot || !s || s->kind != TC_KIND_CHECKPOINT ? slot : tc_votes_slot(env->votes, s);
}

static bool is_already_shown(const struct tc_finding *f, struct tc_slice frame)
{
    for (uint32_t i = 0; i < f->evidence_count; i++)
        if (tc_slices_equal(f->evidence[i].frame, frame))
            return true;
    return false;
}

/* How the replica received the vote; NULL: it may not know it. */
static const char *describe_source(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column,
                                   uint8_t value, uint16_t signer, uint16_t replica)
{
    if (signer == replica && tc_votes_spoken(votes, slot, column, value, signer))
        return "its own message";
    if (!tc_votes_keeps_offers(votes))
        return tc_votes_spoken(votes, slot, column, value, signer) ? "sent in that slot" : NULL;
    return tc_votes_offered(votes, slot, column, value, signer, replica) ? "delivered to it" : NULL;
}

/* Adds the proposals and votes of the slot that the replica was offered or sent. */
static void add_votes(struct tc_finding *f, const struct tc_oracle_env *env, const struct tc_breach *breach)
{
    const struct tc_slot *slot = finding_slot(env, f, breach);
    const uint8_t columns = slot ? tc_votes_column_count(env->votes) : 0;
    struct tc_kept_frame kept;
    for (uint8_t column = 0; column < columns; column++)
        for (uint8_t value = 0; value < slot->value_count; value++)
            for (uint16_t signer = 0; signer < env->protocol_env.cluster->n; signer++) {
                const char *how = describe_source(env->votes, slot, column, value, signer, breach->replica);
                if (f->evidence_count < TC_EVIDENCE_MAX && how &&
                    tc_votes_frame(env->votes, slot, column, value, signer, &kept) && !is_already_shown(f, kept.bytes))
                    add_supporting_vote(f, env, kept.bytes, kept.time_ns, how);
            }
}

static void add_offending(struct tc_finding *f, const struct tc_oracle_env *env, const struct tc_breach *breach,
                          uint64_t time_ns)
{
    const struct tc_message *m = breach->message;
    const struct tc_statement *s = breach->statement;
    if (!m) {
        struct tc_text t = tc_finding_fact(f, time_ns, breach->replica);
        tc_text_add(&t, "log line of replica %" PRIu16, breach->replica);
        return;
    }
    if (!s && m->statement_count > 0)
        s = &m->statements[0];
    bool valid = s && s->signature.len > 0 && env->protocol->verify(env->protocol, &env->protocol_env, s) == 0;
    struct tc_text t = tc_finding_message(f, time_ns, m->from, m->to, s ? s->signer : m->sender, m->frame, valid);
    if (s)
        tc_finding_describe(&t, env, s, m->type);
    else
        tc_text_add(&t, "%s of replica %" PRIu16, tc_noun_of_type(m->type).text, m->from);
}

/* Counts a breach of a described protocol's rule. NULL: it has been reported often enough. A replica's first breach
 * after each start is reported, because it explains what other oracles find in the same step. */
static const struct broken_rule *count_breach(struct tc_oracle *o, const struct tc_breach *breach)
{
    const struct tc_faults *faults = o->env->faults;
    struct broken_rule *rule = o->rules;
    while (rule < o->rules + o->rule_count && strcmp(rule->name, breach->rule) != 0)
        rule++;
    if (rule == o->rules + RULES_MAX)
        return NULL;
    if (rule == o->rules + o->rule_count)
        o->rules[o->rule_count++] = (struct broken_rule){.name = breach->rule,
                                                         .is_unprovoked = faults->effective == 0 && !o->has_withheld &&
                                                                          tc_nodeset_empty(&faults->signed_for)};
    const bool is_first = !rule->is_unprovoked && !tc_nodeset_has(&rule->named, breach->replica);
    tc_nodeset_add(&rule->named, breach->replica);
    return ++rule->breaches <= (rule->is_unprovoked ? 1 : FINDINGS_PER_RULE) || is_first ? rule : NULL;
}

/* Writes the finding's sentences. A long text is shortened so that the remark on an unprovoked breach always fits. */
static void describe_breach(struct tc_finding *f, const struct tc_breach *breach, bool is_stated)
{
    static const char unprovoked[] =
        "; this happened without any attack, so either the program or the protocol file is wrong";
    const char *remark = f->is_unprovoked ? unprovoked : "";
    struct tc_text t = tc_text_begin(f->text, sizeof f->text);
    tc_text_shortened(&t, breach->text, sizeof f->text - 1 - GROUP_BYTES - strlen(remark));
    tc_text_add(&t, "%s", remark);
    t = tc_text_begin(f->because, sizeof f->because);
    tc_text_add(&t, "rule %s", f->rule);
    if (breach->section && breach->section[0])
        tc_text_add(&t, " (%s)", breach->section);
    if (is_stated && strcmp(f->rule, "enter") == 0)
        tc_text_add(&t, "; if a timer alone takes your replicas there by design, write `enter = false` in `rules`");
}

/* 0: it names none. */
static uint64_t find_sequence(const struct tc_breach *breach)
{
    const struct tc_statement *s = breach->statement;
    return breach->sequence || !s || !s->has_sequence ? breach->sequence : s->sequence;
}

/* Stated rules follow the unread messages of each slot by themselves, and report only what these cannot excuse. */
static bool may_rest_on_unread(const struct tc_oracle *o, const struct tc_breach *breach)
{
    return !breach->is_evident && !o->env->protocol->has_stated_rules &&
           tc_unread_find_offer(o->env->unread, breach->replica, find_sequence(breach));
}

static bool may_rest_on_direct(const struct tc_oracle *o, const struct tc_breach *breach)
{
    const bool is_execution = find_sequence(breach) == 0 && o->now->kind == TC_OBS_EXECUTED;
    const uint64_t sequence = is_execution ? o->now->executed.sequence : find_sequence(breach);
    return !breach->is_evident && sequence > 0 && sequence <= o->env->direct_sequence;
}

static void take_breach(void *self, const struct tc_breach *breach)
{
    struct tc_oracle *o = self;
    const struct tc_statement *s = breach->statement;
    const bool binds_wiped =
        (breach->binds_wiped && tc_oracle_binds(o->env, breach->replica)) ||
        (s && s->has_sequence && tc_votes_is_past_loss(o->env->votes, breach->replica, s->sequence));
    if ((!tc_oracle_judges(o->env, breach->replica) && !binds_wiped) || !o->env->links_complete) {
        o->excused++;
        return;
    }
    if (may_rest_on_direct(o, breach)) {
        o->early++;
        return;
    }
    if (may_rest_on_unread(o, breach)) {
        o->unexplained++;
        return;
    }
    o->breaches++;
    const struct broken_rule *rule = o->env->protocol->has_stated_rules ? count_breach(o, breach) : NULL;
    /* One broken rule causes many breaches; the first ones are enough. */
    if (o->env->protocol->has_stated_rules ? !rule : o->breaches > (uint64_t)TC_FINDINGS_MAX * 4)
        return;
    struct tc_finding f;
    const uint64_t time_ns = breach->time_ns ? breach->time_ns : o->now->time_ns;
    tc_finding_begin(&f, &tc_oracle_justification, time_ns, "");
    tc_nodeset_add(&f.suspects, breach->replica);
    f.binds_wiped = binds_wiped;
    f.needs_memory = breach->needs_memory;
    if (s) {
        f.roles = tc_roles_of(s->kind, s->phase);
        f.has_view = s->has_view;
        f.view = s->view;
        f.has_sequence = s->has_sequence;
        f.sequence = s->sequence;
    } else if (breach->sequence) {
        f.has_view = f.has_sequence = true;
        f.view = breach->view;
        f.sequence = breach->sequence;
    } else if (o->now->kind == TC_OBS_EXECUTED) {
        f.has_view = f.has_sequence = true;
        f.view = o->now->executed.view;
        f.sequence = o->now->executed.sequence;
    }
    f.is_unprovoked = rule && rule->is_unprovoked;
    snprintf(f.rule, sizeof f.rule, "%s", breach->rule ? breach->rule : "");
    tc_finding_set_cause(&f, breach->cause ? breach->cause : "unjustified");
    describe_breach(&f, breach, rule != NULL);
    add_offending(&f, o->env, breach, time_ns);
    add_votes(&f, o->env, breach);
    o->env->report(o->env->judge, &f);
}

static bool justification_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    if (!env->protocol->justifier)
        return true;
    struct tc_protocol_env own = env->protocol_env; /* justifiers copy it */
    own.protocol = env->protocol;
    own.byzantine = &env->faults->signed_for;
    o->justifier = env->protocol->justifier->create(&own, take_breach, o);
    return o->justifier != NULL;
}

static void justification_release(struct tc_oracle *o)
{
    if (o->justifier)
        o->env->protocol->justifier->destroy(o->justifier);
}

static void judge_sent_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_justifier_ops *ops = o->env->protocol->justifier;
    const struct tc_message *m = observation->message.message;
    uint32_t n = o->env->protocol_env.cluster->n;
    if (observation->message.sent && m->from < n)
        ops->sent(o->justifier, m->from, m);
    /* turncoat may have signed any message for a member of the Byzantine set. Bytes of a client are trusted like those
     * of a correct replica. */
    bool trusted = !m->touched && !tc_nodeset_has(&o->env->faults->signed_for, m->from);
    if (observation->message.delivered && m->to < n)
        ops->delivered(o->justifier, m->to, m, trusted);
}

static void note_kind(struct tc_oracle *o, const struct tc_message *m)
{
    if (m->statement_count == 0)
        return;
    o->has_proposal |= m->statements[0].kind == TC_KIND_PROPOSE;
    if (m->statements[0].kind == TC_KIND_OTHER && m->frame.len > o->longest_len) {
        o->longest_type = o->env->protocol->rows[m->statements[0].type].name;
        o->longest_len = m->frame.len;
    }
}

static void justification_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (!o->justifier || !o->env->has_messages)
        return;
    if (!o->env->links_complete) {
        o->bypassed = true;
        return;
    }
    o->now = observation;
    for (uint32_t i = 0; observation->kind == TC_OBS_NODE_UP && i < o->rule_count; i++)
        tc_nodeset_remove(&o->rules[i].named, observation->node);
    o->has_withheld |= observation->kind == TC_OBS_MESSAGE && o->env->faults->active && !observation->message.delivered;
    if (o->env->protocol->justifier->set_time)
        o->env->protocol->justifier->set_time(o->justifier, observation->time_ns);
    if (observation->kind == TC_OBS_MESSAGE) {
        note_kind(o, observation->message.message);
        judge_sent_message(o, observation);
    } else {
        o->env->protocol->justifier->observed(o->justifier, observation);
    }
}

static void judge_rest(struct tc_oracle *o, uint64_t now_ns)
{
    const struct tc_observation end = {.kind = TC_OBS_PHASE, .node = TC_NODE_NONE, .time_ns = now_ns};
    o->now = &end;
    if (o->env->protocol->justifier->finish)
        o->env->protocol->justifier->finish(o->justifier);
    o->now = NULL;
}

static void describe_unjudged(struct tc_text *t, uint64_t count, const char *why)
{
    tc_text_add(t, ", %s not (%s)", tc_say_number(count).text, why);
}

static enum tc_status find_status(uint64_t judged, uint64_t unjudged)
{
    if (judged == 0)
        return unjudged == 0 ? TC_INCONCLUSIVE : TC_NOT_JUDGED;
    return judged < unjudged / UNJUDGED_MAX ? TC_NOT_JUDGED : TC_HOLDS;
}

/* What is particular to the rules of a described protocol. */
static void describe_rules(const struct tc_oracle *o, struct tc_text *t)
{
    const char *off = o->env->protocol->justifier->off ? o->env->protocol->justifier->off(o->justifier) : "";
    for (uint32_t i = 0; i < o->rule_count; i++)
        tc_text_add(t, "; the rule %s was broken %" PRIu64 " time%s", o->rules[i].name, o->rules[i].breaches,
                    o->rules[i].breaches == 1 ? "" : "s");
    if (off[0])
        tc_text_add(t, "; rules turned off: %s", off);
}

/* Steps that the messages seen do not explain. Where unread traffic may hold their grounds, safety stays open, too. */
static void describe_unexplained(const struct tc_oracle *o, uint64_t count, struct tc_oracle_result *result,
                                 struct tc_text *t)
{
    char traffic[sizeof result->reason];
    struct tc_text unread = tc_text_begin(traffic, sizeof traffic);
    result->status = TC_NOT_JUDGED;
    result->has_failed = tc_unread_describe(o->env->unread, &unread);
    tc_text_add(t, "the messages that were read do not explain %s protocol step%s of correct replicas, ",
                tc_say_number(count).text, count == 1 ? "" : "s");
    if (result->has_failed) {
        tc_text_add(t, "and turncoat could not read %s; ", traffic);
    } else if (!o->has_proposal && o->longest_type) {
        result->has_failed = true;
        tc_text_add(t, "and none was read as a proposal: perhaps '%s' holds one; ", o->longest_type);
    } else {
        tc_text_add(t, "so other messages may bypass turncoat; ");
    }
}

/* Such a vote is either unjustified or misread, so safety stays open. */
static void describe_misnamed(const struct tc_oracle *o, struct tc_oracle_result *result, struct tc_text *t)
{
    const struct tc_justifier_ops *ops = o->env->protocol->justifier;
    for (uint16_t replica = 0; ops->find_misnamed && replica < o->env->protocol_env.cluster->n; replica++) {
        uint64_t number;
        if (!tc_oracle_judges(o->env, replica) || !ops->find_misnamed(o->justifier, replica, &number))
            continue;
        result->status = TC_NOT_JUDGED;
        result->has_failed = true;
        tc_text_add(t, "the vote of replica %u in slot %" PRIu64 " fits no proposal: the replica or `named` is wrong; ",
                    replica, number);
        return;
    }
}

static void justification_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->justifier = o->justifier;
    snprintf(result->unit, sizeof result->unit, "statements");
    if (!o->justifier || !o->env->has_messages || o->bypassed || !o->env->links_complete) {
        tc_oracle_not_judged(result, !o->justifier           ? "the protocol states no rules of justification"
                                     : !o->env->has_messages ? "messages are not seen"
                                                             : "traffic bypasses the proxy");
        result->foreign = !o->justifier;
        return;
    }
    judge_rest(o, now_ns);
    const char *why = o->env->protocol->justifier->unjudged;
    uint64_t judged = 0, unjudged = 0, late = 0;
    o->env->protocol->justifier->counts(o->justifier, &judged, &unjudged, &late);
    const uint64_t early = o->early < judged ? o->early : judged;
    judged -= early;
    unjudged += early;
    late += early;
    result->compared = judged;
    result->status = find_status(judged, unjudged);
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    const struct tc_justifier_ops *ops = o->env->protocol->justifier;
    const char *hidden = ops->undescribed ? ops->undescribed(o->justifier) : NULL;
    if (hidden) {
        result->status = TC_NOT_JUDGED;
        tc_text_add(&t, "'%s' could carry votes, and has no entry in `says`: describe it, or name it in rules.ignore; ",
                    hidden);
        why = "they may rest on it";
    }
    const uint64_t unexplained = o->unexplained + (ops->unexplained ? ops->unexplained(o->justifier) : 0);
    if (unexplained > 0 && hidden) {
        result->has_failed = o->env->unread != NULL; /* a simulation has no account, and only leaves them unjudged */
    } else if (unexplained > 0) {
        describe_unexplained(o, unexplained, result, &t);
        why = "the messages that they depend on were not seen";
    }
    describe_misnamed(o, result, &t);
    tc_text_add(&t, "%s statements judged", tc_say_number(judged).text);
    if (late)
        describe_unjudged(&t, late, "the cluster ran before the run began: they may depend on messages from that time");
    if (unjudged > late)
        describe_unjudged(&t, unjudged - late, why ? why : "the messages that they depend on were no longer stored");
    if (o->excused)
        tc_text_add(&t, ", %" PRIu64 " breaches by %s", o->excused,
                    tc_nodeset_empty(&o->env->faults->wiped) ? "traitors" : "faulty replicas");
    describe_rules(o, &t);
}

const struct tc_oracle_class tc_oracle_justification = {
    .name = "justification",
    .summary =
        "every message of a correct replica follows by the protocol's rules from the messages it received and sent",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_VIEW) |
                    TC_OBS_BIT(TC_OBS_STABLE) | TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_NODE_EXIT) |
                    TC_OBS_BIT(TC_OBS_UNDECODED) | TC_OBS_BIT(TC_OBS_PHASE),
    .kinds = UINT32_MAX & ~(TC_WANT_CONFLICT | TC_WANT_QUORUM),
    .needs_links = true,
    .size = sizeof(struct tc_oracle),
    .init = justification_init,
    .observe = justification_observe,
    .finish = justification_finish,
    .release = justification_release,
};
