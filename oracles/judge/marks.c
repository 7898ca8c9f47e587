/* Findings that rest on an entry which the protocol file marks as unconfirmed. They accuse no replica and end no run.
 * The first one of each oracle is kept as a sentence, which opens the claim `roles`. */
#include <string.h>

#include "internal.h"
#include "oracles/facts/oracles.h"
#include "proxy/protocol/auditor.h"
#include "proxy/protocol/roles.h"

/* What findings rest on beside their own `roles` and their rule. Forks, diverging state, crashes and halts have none
 * of the three. */
static const struct {
    const struct tc_oracle_class *oracle;
    const char *cause; /* NULL: any */
    uint32_t roles;
} grounds[] = {
    {&tc_oracle_justification, NULL, TC_ROLE_LEADER},
    {&tc_oracle_lock, NULL, TC_ROLES_CONSENSUS | TC_ROLE_LEADER},
    {&tc_oracle_accountability, NULL, TC_ROLES_CONSENSUS},
    {&tc_oracle_certificate_validity, NULL,
     TC_ROLES_VOTES | TC_ROLES_CHANGES | TC_ROLE(TC_KIND_CERTIFICATE) | TC_ROLE_LEADER},
    {&tc_oracle_certificate_uniqueness, NULL, TC_ROLE(TC_KIND_CERTIFICATE)},
    {&tc_oracle_durability, "broken-promise", TC_ROLE(TC_KIND_VIEW_CHANGE)},
    {&tc_oracle_participation, NULL, TC_ROLES_VOTES},
    {&tc_oracle_replica_progress, "not-voting", TC_ROLES_VOTES},
    {&tc_oracle_replica_progress, "joined-not-voting", TC_ROLES_VOTES},
};

/* The sender's own proposal, which is the message or a part of its new view; NULL: none. */
static const struct tc_statement *find_proposal(const struct tc_message *m)
{
    const struct tc_statement *first = m->statements;
    if (m->statement_count == 0 || first->signer != m->from)
        return NULL;
    for (uint32_t i = 1; first->kind == TC_KIND_NEW_VIEW && i < m->statement_count; i++) {
        const struct tc_statement *s = &first[i];
        if (s->kind == TC_KIND_PROPOSE && s->parent == 0 && s->view == first->view &&
            (s->signer == m->from || s->signer == TC_NODE_NONE))
            return s;
    }
    return first->kind == TC_KIND_PROPOSE ? first : NULL;
}

/* Only the first proposal of a slot counts. A later one may be a relayed copy, or compete with that of the leader. */
void tc_judge_watch_leader(struct tc_judge *judge, const struct tc_message *m)
{
    const struct tc_protocol *protocol = judge->config.protocol;
    const struct tc_statement *s = find_proposal(m);
    struct leader_watch *watch = &judge->leader;
    if (!s || m->from >= judge->n)
        return;
    if (s->view < watch->next_view && s->sequence < watch->next_sequence)
        return;
    watch->next_view = s->view + 1;
    watch->next_sequence = s->sequence + 1;
    if (protocol->proposer(protocol, &judge->config.env, s->view, s->sequence) != m->from)
        watch->state = LEADER_CONTRADICTED;
}

const char *tc_judge_find_mark(const struct tc_judge *judge, const struct subscriber *subscriber,
                               const struct tc_finding *finding)
{
    const struct tc_oracle_class *oracle = subscriber->judgement.oracle;
    uint32_t roles = finding->roles;
    for (size_t i = 0; i < sizeof grounds / sizeof *grounds; i++)
        if (grounds[i].oracle == oracle && (!grounds[i].cause || strcmp(grounds[i].cause, finding->cause) == 0))
            roles |= grounds[i].roles;
    if (judge->leader.state != LEADER_CONTRADICTED)
        roles &= ~TC_ROLE_LEADER;
    return tc_audit_find_mark(judge->config.protocol, roles, oracle == &tc_oracle_justification ? finding->rule : "");
}

const char *tc_judge_get_mark(const struct tc_judge *judge, size_t index, const struct tc_finding *finding)
{
    return tc_judge_find_mark(judge, &judge->subscribers[index], finding);
}

bool tc_judge_keep_marked(const struct tc_judge *judge, struct subscriber *subscriber, const struct tc_finding *finding,
                          const char *mark)
{
    const bool names_later_traitor =
        finding->property == TC_DETECTOR && tc_nodeset_subset(&finding->suspects, &judge->config.signed_for);
    if (names_later_traitor || tc_judge_is_blameless(judge, subscriber) || tc_judge_unjudged(judge, subscriber) ||
        tc_judge_weigh(judge, finding) != TC_VIOLATED)
        return false;
    if (!subscriber->marked[0]) {
        struct tc_text t = tc_text_begin(subscriber->marked, sizeof subscriber->marked);
        tc_text_add(&t, "%s, so this may be no bug: %s", mark, finding->text);
        subscriber->marked_ns = finding->time_ns;
    }
    return true;
}

void tc_judge_settle_marked(struct subscriber *subscriber)
{
    struct tc_oracle_result *result = &subscriber->judgement.result;
    subscriber->judgement.status = result->status = TC_INCONCLUSIVE;
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_shortened(&t, subscriber->marked, sizeof result->reason - 1);
}
