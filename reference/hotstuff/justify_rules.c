/* Rules for votes, proposals, new-view messages and executions (PODC'19, algorithms 1 to 3). */
#include "justify_parts.h"
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define DIGEST         "%02x%02x%02x%02x…"
#define DIGEST_OF(key) (key)->value.bytes[0], (key)->value.bytes[1], (key)->value.bytes[2], (key)->value.bytes[3]

/* A step of a replica that is being judged. */
struct step {
    struct tc_justifier *j;
    uint16_t replica;
    const struct tc_message *m; /* NULL: an execution */
    const char *verb;           /* what the replica did to the block; NULL: it sent a new-view message */
    struct tc_ballot_key at;
};

/* Whether a replica must remember its own earlier messages to keep this rule. */
static bool needs_memory(const char *rule)
{
    return strcmp(rule, "two-votes") == 0 || strcmp(rule, "vote-against-lock") == 0 ||
           strcmp(rule, "vote-after-timeout") == 0;
}

static __attribute__((cold, format(printf, 3, 4))) void report(const struct step *s, const char *rule,
                                                               const char *format, ...)
{
    struct tc_breach b = {.replica = s->replica,
                          .rule = rule,
                          .section = "PODC'19 §4, §5",
                          .message = s->m,
                          .statement = s->m ? &s->m->statements[0] : NULL,
                          .binds_wiped = justify_has(&s->j->wiped, s->replica) && !needs_memory(rule)};
    const int used =
        s->verb ? snprintf(b.text, sizeof b.text, "replica %u %s block " DIGEST " of view %" PRIu64 ", height %" PRIu64,
                           s->replica, s->verb, DIGEST_OF(&s->at), s->at.view, s->at.tag)
                : snprintf(b.text, sizeof b.text, "replica %u sent a new-view message for view %" PRIu64, s->replica,
                           s->at.view);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(b.text + used, sizeof b.text - (size_t)used, format, arguments);
    va_end(arguments);
    s->j->sink(s->j->self, &b);
}

static void report_flaw(const struct step *s, const char *rule, const char *lead, const struct justify_flaw *flaw)
{
    if (flaw->is_short)
        report(s, rule, "%s: %s needs genuine signatures of %u replicas, and has %s", lead, flaw->why, s->j->quorum,
               tc_ballots_tally(&flaw->signers).text);
    else
        report(s, rule, "%s: %s", lead, flaw->why);
}

/* Reports that the replica can know no certificate of these votes for the block. */
static void report_uncertified(const struct step *s, const char *rule, uint32_t type, const char *rest)
{
    static const char *const phases[] = {"prepare", "pre-commit", "commit"};
    const struct tc_ballot_key votes = justify_with_step(&s->at, type);
    struct justify_set had;
    (void)tc_hotstuff_justify_can_know(s->j, s->replica, &votes, &had);
    report(s, rule, ": it needs %s votes of %u replicas, singly or as a valid certificate, and received %s%s",
           phases[type - HOTSTUFF__TYPE__PREPARE_VOTE], s->j->quorum, tc_ballots_tally_own(&had, s->replica).text,
           rest);
}

/* Counts a step as judged, or not. */
static bool count_step(const struct step *s, bool is_judged)
{
    s->j->judged += is_judged;
    s->j->unjudged += !is_judged;
    s->j->late += !is_judged && justify_is_early(s->j, s->at.view);
    return is_judged;
}

static bool is_all_seen(const struct step *s)
{
    return !justify_is_early(s->j, s->at.view) && tc_ballots_is_complete(s->j->views, s->at.view);
}

/* ---- votes ---- */

static void judge_lock(const struct step *s, uint64_t justified)
{
    const struct tc_ballot_key *lock = tc_hotstuff_justify_lock(s->j, s->replica, s->at.view);
    const int extends = !lock || justified > lock->view ? 1 : tc_hotstuff_justify_extends(s->j, &s->at, lock);
    s->j->unjudged += extends < 0;
    if (extends == 0)
        report(s, "vote-against-lock",
               ", which does not extend its lock, block " DIGEST " of view %" PRIu64
               ": it needs a certificate of a later view, and received one of view %" PRIu64,
               DIGEST_OF(lock), lock->view, justified);
}

/* Judges a vote for a proposal. */
static void judge_first(const struct step *s)
{
    const struct tc_ballot_key key = justify_with_step(&s->at, JUSTIFY_BLOCK);
    const struct tc_ballot *ballot = justify_find(s->j, &key);
    const struct justify_block *block = ballot ? &justify_data(ballot)->block : NULL;
    const uint16_t leader = justify_leader(s->j, key.view);
    /* A leader's vote for its own block may be observed before the block, as they use different links. */
    if (!count_step(s, is_all_seen(s) && (block || leader != s->replica)))
        return;
    if (block && (leader == s->replica || justify_has(&ballot->offered[s->replica], leader)))
        judge_lock(s, block->parent_view);
    else if (block && block->flaw && justify_has(&block->refused, s->replica))
        report_flaw(s, "vote-for-unjustified", ", whose proposal is not justified", block->flaw);
    else
        report(s, "vote-without-proposal",
               ": it needs the proposal of the leader, replica %u, and received none for that block", leader);
}

static void judge_later(const struct step *s)
{
    const struct tc_ballot_key before = justify_with_step(&s->at, s->at.step - 1);
    struct justify_set had;
    const bool is_known = tc_hotstuff_justify_can_know(s->j, s->replica, &before, &had);
    if (count_step(s, is_known || is_all_seen(s)) && !is_known)
        report_uncertified(s, "vote-without-certificate", before.step, "");
}

/* Connections preserve order: after a request for a later view, a replica sends no vote of this view on the same
 * connection. Votes on other connections are not judged, as bytes from before a restart may arrive late on them. */
static void check_order(const struct step *s)
{
    const struct justify_link *link = s->m->to < s->j->n ? &s->j->links[s->replica * s->j->n + s->m->to] : NULL;
    if (link && s->m->conn == link->conn && s->at.view < link->requested)
        report(s, "vote-after-timeout", ", after it had asked the same peer for view %" PRIu64, link->requested);
}

void tc_hotstuff_justify_vote(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    struct step s = {.j = j, .replica = replica, .m = m, .verb = "voted for"};
    if (!justify_key_of(m->statements, j->protocol->rows[m->statements[0].type].wire_type, &s.at))
        return;
    struct tc_ballot *ballot = justify_put(j, &s.at);
    j->unjudged += !ballot;
    if (!ballot || justify_has(&ballot->sent, replica))
        return;
    justify_add(&ballot->sent, replica);
    const struct tc_ballot *other = tc_ballots_sent_other(tc_ballots_slot(j->views, s.at.view), &s.at, replica);
    if (other)
        report(&s, "two-votes", ", after a vote for block " DIGEST " in that view and phase", DIGEST_OF(&other->key));
    check_order(&s);
    if (s.at.step == HOTSTUFF__TYPE__PREPARE_VOTE || s.at.step == HOTSTUFF__TYPE__GENERIC_VOTE)
        judge_first(&s);
    else
        judge_later(&s);
}

/* ---- proposals, announcements, new-view messages ---- */

/* Basic: a leader must extend the highest certificate in the new-view messages of a quorum (algorithm 2). It chooses
 * the quorum, which includes itself, and may not have read all messages offered to it. So it is a breach only if fewer
 * than a quorum of replicas can have sent it no higher certificate. Messages offered later cannot cause a breach, so
 * their order does not matter. */
static void judge_choice(const struct step *s)
{
    struct tc_justifier *j = s->j;
    const Hotstuff__Proposal *body = s->m->statements[0].fields.base;
    const uint64_t certified = body->justify ? body->justify->view : 0, first = j->first_sent[s->replica];
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, s->at.view);
    struct justify_set low = {{0}};
    if (certified + 1 == s->at.view)
        return;
    if (j->first_view > 2 || first == 0 || s->at.view <= first + 2 || !slot || slot->is_partial) {
        j->unjudged++;
        j->late += j->first_view > 2;
        return;
    }
    justify_add(&low, s->replica);
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, HOTSTUFF__TYPE__NEW_VIEW, s->at.view));)
        if (b->key.tag <= certified)
            justify_join(&low, &b->offered[s->replica]);
    if (justify_count(&low) < j->quorum)
        report(s, "proposal-below-new-views",
               ", on a certificate of view %" PRIu64
               ": it needs new-view messages of %u replicas without a higher one, and received %s",
               certified, j->quorum, tc_ballots_tally_own(&low, s->replica).text);
}

void tc_hotstuff_justify_proposal(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                                  const struct justify_flaw *flaw)
{
    const bool is_block = justify_is_block(m->statements);
    struct step s = {.j = j, .replica = replica, .m = m, .verb = is_block ? "proposed" : "announced a certificate of"};
    if (!justify_key_of(m->statements, JUSTIFY_BLOCK, &s.at))
        return;
    j->judged++;
    if (justify_leader(j, s.at.view) != replica)
        report(&s, "proposal-by-backup", ", though replica %u leads that view", justify_leader(j, s.at.view));
    else if (flaw->why)
        report_flaw(&s, "proposal-unjustified", "", flaw);
    else if (is_block && !j->chained)
        judge_choice(&s);
}

void tc_hotstuff_justify_new_view(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const uint64_t view = m->statements[0].view;
    const Hotstuff__NewView *body = m->statements[0].fields.base;
    const struct justify_flaw *flaw = tc_hotstuff_justify_carried(j, m);
    j->judged++;
    if (flaw->why)
        report_flaw(&(struct step){.j = j, .replica = replica, .m = m, .at.view = view}, "new-view-unjustified", "",
                    flaw);
    if (m->to >= j->n || body->share.len == 0)
        return;
    struct justify_link *link = &j->links[replica * j->n + m->to];
    if (m->conn != link->conn || view > link->requested)
        link->requested = view;
    link->conn = m->conn;
}

/* ---- executions ---- */

void tc_hotstuff_justify_execution(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *block)
{
    const struct step s = {.j = j, .replica = replica, .verb = "executed", .at = *block};
    const int decided = tc_hotstuff_justify_is_decided(j, replica, block);
    if (!count_step(&s, decided > 0 || (decided == 0 && is_all_seen(&s))) || decided > 0)
        return;
    if (j->chained)
        report(&s, "execution-without-commit",
               ": it needs three certified blocks of consecutive views that begin with this block or a descendant, and "
               "received no certificate that completes such a chain");
    else
        report_uncertified(&s, "execution-without-commit", HOTSTUFF__TYPE__COMMIT_VOTE,
                           "; it knows no decided descendant");
}
