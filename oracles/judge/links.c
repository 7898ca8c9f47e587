/* Judges worlds that do not show every message: spliced or hidden links, gaps in a capture, oracles without ground
 * truth, and runs without known faulty nodes. */
#include <stdio.h>
#include <string.h>

#include "internal.h"
#include "oracles/facts/oracles.h"

/* Adds the reason why links are not judged, as one clause. */
static void describe_spliced(struct tc_text *t, const struct tc_judge *judge)
{
    if (judge->hidden[0]) {
        tc_text_add(t, "%s", judge->hidden);
        return;
    }
    tc_text_add(t, "a connection between %s and %s", tc_say_who(judge->spliced_from).text,
                tc_say_who(judge->spliced_to).text);
    tc_text_add(t, judge->gap ? " is not to be read from " : " is passed raw since ");
    tc_text_add(t, "%s", tc_say_duration(judge->spliced_ns).text);
    tc_text_add(t,
                judge->gap ? " on: the capture lacks bytes of it, or their sender" : ": its bytes could not be framed");
}

const char *tc_judge_partial(const struct tc_judge *judge, char text[static 240])
{
    struct tc_text t = tc_text_begin(text, 240);
    if (!judge->spliced)
        return NULL;
    describe_spliced(&t, judge);
    return text;
}

bool tc_judge_has_spliced(const struct tc_judge *judge)
{
    return judge->spliced && !judge->hidden[0] && judge->env.has_messages;
}

void tc_judge_settle_spliced(const struct tc_judge *judge, struct tc_judgement *judgement)
{
    struct tc_oracle_result *result = &judgement->result;
    judgement->status = TC_NOT_JUDGED;
    result->status = TC_NOT_JUDGED;
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    describe_spliced(&t, judge);
}

/* True if a connection without a known dialler exists and some replica never sent a message on a link of its own: the
 * connection is then probably that replica's. Other connections of unknown programs hide nothing. */
bool tc_judge_hides_replicas(const struct tc_judge *judge)
{
    if (judge->strangers == 0)
        return false;
    for (uint32_t i = 0; i < judge->n; i++)
        if (!tc_nodeset_has(&judge->spoken, i))
            return true;
    return false;
}

/* Withdraws findings from `since_ns` on, because some messages were missing. */
static void withdraw_findings(struct subscriber *subscriber, uint64_t since_ns)
{
    struct tc_judgement *judgement = &subscriber->judgement;
    size_t kept = 0;
    subscriber->violations = subscriber->expected = 0;
    if (subscriber->marked_ns >= since_ns)
        subscriber->marked[0] = '\0';
    for (size_t i = 0; i < judgement->finding_count; i++) {
        if (subscriber->findings[i].time_ns >= since_ns) {
            tc_judge_finding_free(&subscriber->findings[i]);
            continue;
        }
        subscriber->findings[kept++] = subscriber->findings[i];
    }
    judgement->finding_count = kept;
    judgement->finding_total = kept;
}

void tc_judge_withdraw_since(struct tc_judge *judge, uint64_t since_ns)
{
    judge->spliced = true;
    for (size_t i = 0; i < judge->subscriber_count; i++)
        if (judge->subscribers[i].judgement.oracle->needs_links)
            withdraw_findings(&judge->subscribers[i], since_ns);
    tc_judge_recount(judge);
}

void tc_judge_links_hidden(struct tc_judge *judge, const char *why)
{
    snprintf(judge->hidden, sizeof judge->hidden, "%s", why);
    judge->env.links_complete = false;
    tc_judge_withdraw_since(judge, 0);
}

void tc_judge_links_direct(struct tc_judge *judge, uint64_t sequence)
{
    judge->env.direct_sequence = tc_max(judge->env.direct_sequence, sequence);
}

void tc_judge_set_witnesses(struct tc_judge *judge, const struct tc_nodeset *witnesses)
{
    judge->env.witnesses = *witnesses;
}

void tc_judge_set_seeds(struct tc_judge *judge, const struct tc_nodeset *seeds)
{
    judge->env.seeds = *seeds;
}

void tc_judge_set_watched(struct tc_judge *judge, uint32_t count)
{
    judge->env.watched = count;
}

void tc_judge_executions_partial(struct tc_judge *judge)
{
    if (judge)
        judge->env.all_executions = false;
}

static void set_member(struct tc_nodeset *set, uint16_t node, bool is_member)
{
    if (is_member)
        tc_nodeset_add(set, node);
    else
        tc_nodeset_remove(set, node);
}

void tc_judge_set_idle(struct tc_judge *judge, uint16_t node, bool is_idle)
{
    set_member(&judge->env.idle, node, is_idle);
}

void tc_judge_set_resigned(struct tc_judge *judge, uint16_t node, bool has_resigned)
{
    set_member(&judge->env.resigned, node, has_resigned);
}

void tc_judge_executions_unread(struct tc_judge *judge)
{
    judge->env.has_executions = false;
}

void tc_judge_unsure(struct tc_judge *judge, const char *why)
{
    if (!judge || judge->unsure[0])
        return;
    snprintf(judge->unsure, sizeof judge->unsure, "%s", why);
    tc_judge_recount(judge);
}

void tc_judge_excuse(struct tc_judge *judge, const char *why)
{
    if (!judge->excuse[0])
        snprintf(judge->excuse, sizeof judge->excuse, "%s", why);
    tc_judge_recount(judge);
}

void tc_judge_distrust(struct tc_judge *judge, const char *why)
{
    if (!judge->distrust[0])
        snprintf(judge->distrust, sizeof judge->distrust, "%s", why);
    tc_judge_recount(judge);
}

bool tc_judge_is_distrusted(const struct tc_judge *judge, const struct subscriber *subscriber)
{
    const struct tc_oracle_class *oracle = subscriber->judgement.oracle;
    bool is_violated = false;
    if (!judge->distrust[0] || (oracle->property != TC_LIVENESS && oracle != &tc_oracle_crashes))
        return false;
    for (size_t i = 0; i < subscriber->judgement.finding_count; i++)
        is_violated |= tc_judge_weigh(judge, &subscriber->findings[i]) == TC_VIOLATED;
    return is_violated;
}

struct tc_unread_account *tc_judge_unread_account(const struct tc_judge *judge)
{
    return judge->env.unread;
}

void tc_judge_unread(struct tc_judge *judge, const char *why)
{
    if (!judge || judge->unread[0])
        return;
    snprintf(judge->unread, sizeof judge->unread, "%s", why);
}

void tc_judge_lacks_key(struct tc_judge *judge, const char *why)
{
    judge->lacks_key |= !judge->unread[0];
    tc_judge_unread(judge, why);
}

/* True for detectors and liveness oracles if the faulty nodes are not known, and for oracles that judge missing
 * messages if turncoat itself did not carry a connection. */
bool tc_judge_is_blameless(const struct tc_judge *judge, const struct subscriber *subscriber)
{
    enum tc_property property = subscriber->judgement.oracle->property;
    if (tc_judge_is_distrusted(judge, subscriber))
        return true;
    if (judge->unsure[0] && (subscriber->judgement.oracle == &tc_oracle_replica_progress ||
                             subscriber->judgement.oracle == &tc_oracle_client_progress))
        return true; /* what went wrong with the set-up may have left one out */
    if ((judge->starved || judge->excuse[0]) &&
        (property == TC_LIVENESS || subscriber->judgement.oracle == &tc_oracle_participation))
        return true;
    return judge->config.faults_unknown && (property == TC_DETECTOR || property == TC_LIVENESS);
}

static const struct tc_unjudged *find_row(const struct tc_unjudged *rows, const struct subscriber *subscriber)
{
    for (; rows && rows->oracle; rows++)
        if (strcmp(rows->oracle, subscriber->judgement.oracle->name) == 0)
            return rows;
    return NULL;
}

const struct tc_unjudged *tc_judge_replaced(const struct tc_judge *judge, const struct subscriber *subscriber)
{
    const struct tc_own_oracles *own = judge->config.protocol->own_oracles;
    return own ? find_row(own->replaced, subscriber) : NULL;
}

const struct tc_unjudged *tc_judge_unjudged(const struct tc_judge *judge, const struct subscriber *subscriber)
{
    const struct tc_unjudged *row = find_row(judge->config.unjudged, subscriber);
    return row ? row : tc_judge_replaced(judge, subscriber);
}

/* Shows the finding without judging it, because whether it is a breach depends on which nodes are faulty. */
void tc_judge_settle_blameless(const struct tc_judge *judge, struct subscriber *subscriber)
{
    struct tc_judgement *judgement = &subscriber->judgement;
    struct tc_oracle_result *result = &judgement->result;
    char found[sizeof result->reason];
    bool detector = judgement->oracle->property == TC_DETECTOR;
    memcpy(found, detector ? result->reason : subscriber->findings[0].text, sizeof found);
    found[sizeof found - 1] = 0;
    result->untested[0] = result->shown[0] = '\0';
    judgement->status = result->status = TC_NOT_JUDGED;
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (judge->config.faults_unknown)
        tc_text_add(&t, "the faulty nodes are not known (name them with --traitors); found: %s", found);
    else if (judge->starved)
        tc_text_add(&t, "turncoat itself failed to carry a connection; found: %s", found);
    else {
        judgement->status = result->status = TC_INCONCLUSIVE;
        const char *why = judge->excuse[0] ? judge->excuse : judge->unsure;
        tc_text_add(&t, "%s; found: %s", tc_judge_is_distrusted(judge, subscriber) ? judge->distrust : why, found);
    }
}
