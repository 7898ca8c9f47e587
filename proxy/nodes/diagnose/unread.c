/* Messages between replicas that could not be read, and might be proposals or votes. */
#include "checks.h"

#include "oracles/facts/unread.h"
#include "proxy/base/characters.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/order.h"
#include "proxy/base/random.h"
#include "proxy/nodes/attach/identities.h"

#include <inttypes.h>
#include <stdio.h>

#define PAYLOAD_MIN     16 /* bytes: shorter messages that do not decode are acknowledgements and the like */
#define UNDECODED_MIN   8  /* messages */
#define UNDECODED_SHARE 20 /* one in so many */
#define STALLED_NS      UINT64_C(2000000000)
#define SHOWN_BYTES     24

/* The protocol, if it has an auditor and rows by which safety is judged; else NULL. */
static const struct tc_protocol *find_judged(const struct tc_run_checks *checks)
{
    const struct tc_protocol *p = checks->session->protocol;
    for (uint32_t i = 0; p->auditor && i < p->row_count; i++)
        if (tc_kind_is_vital(p->rows[i].kind))
            return p;
    return NULL;
}

/* Whether a correct replica sent it to another one, on a link that the attack did not damage. */
static bool is_genuine(const struct tc_run_checks *checks, uint16_t from, uint16_t to)
{
    const struct tc_run_unread *u = &checks->reading;
    const uint32_t n = checks->session->cluster.n;
    return from < n && to < n && !tc_nodeset_has(&u->faults.signed_for, from) && !tc_links_has(&u->changed, from, to);
}

/* An acknowledgement is short, or the same again and again. */
static bool is_new_content(struct tc_run_unread *u, struct tc_slice payload)
{
    const uint64_t hash = tc_random_fold_bytes(1, payload);
    for (size_t i = 0; i < TC_UNREAD_RECENT; i++)
        if (u->recent[i] == hash)
            return false;
    u->recent[u->recent_next++ % TC_UNREAD_RECENT] = hash;
    return payload.len >= PAYLOAD_MIN;
}

static void check_message(struct tc_run_checks *checks, const struct tc_protocol *p, const struct tc_message *m)
{
    static const char *const causes[] = {
        [TC_UNDECODED_PACKED] = "compressed messages that are not read. Name their format with `compressed` in the "
                                "protocol file, or turn compression off in the replicas. The limit is 64 MiB",
        [TC_UNDECODED_LONG] = "a message of more than 64 MiB, which is not read: make batches smaller",
        [TC_UNDECODED_TUNNEL] = "status 101 and then bytes that are not read: let the replicas use HTTP without an "
                                "upgrade, WebSocket without extensions other than permessage-deflate, or TCP"};
    struct tc_run_unread *u = &checks->reading;
    const char *failure = p->auditor->message_failure(m);
    const struct tc_slice front = p->auditor->front(p, m->frame);
    const size_t bucket = front.len > 0 ? tc_random_fold_bytes(1, front) % TC_UNREAD_BUCKETS : 0;
    u->framed_bytes += m->frame.len;
    u->has_failed |= failure != NULL;
    if (failure && !u->why[0])
        snprintf(u->why, sizeof u->why, "a message of replica %u was forwarded unread: %s", m->from, failure);
    if (m->decoded) {
        u->buckets[bucket].decoded += m->statement_count > 0 && !tc_protocol_is_unknown(p, m->statements);
        return;
    }
    const struct tc_undecoded found = p->auditor->undecoded(p, m->frame);
    if (found.is_left_out || u->why[0])
        return;
    if (found.cause != TC_UNDECODED_OTHER)
        snprintf(u->why, sizeof u->why, "replica %u sent replica %u %s", m->from, m->to, causes[found.cause]);
    else if (found.row > 0 && found.payload.len > 0)
        snprintf(u->why, sizeof u->why,
                 "replica %u sent a %s message that does not decode: check `schema` with 'turncoat protocol --trace'",
                 m->from, p->rows[found.row].name);
    else
        u->buckets[bucket].undecoded += is_new_content(u, found.payload);
}

/* A message that holds votes by its path or type, and of which nothing was read. Clients may post votes, too. */
static void check_vital(struct tc_run_checks *checks, const struct tc_protocol *p, const struct tc_message *m)
{
    struct tc_run_unread *u = &checks->reading;
    struct tc_unread what;
    if (u->why[0] || !tc_protocol_find_unread(p, m, &what) || what.weight != TC_UNREAD_VITAL)
        return;
    snprintf(u->why, sizeof u->why,
             "%s sent a %s message from which no field could be read: check `schema` and `decode` with 'turncoat "
             "protocol --trace'",
             tc_say_who(m->from).text, what.type);
}

/* A link of layers that is not read leaves safety open, whatever rows the protocol has. */
static void check_link(struct tc_run_checks *checks, const struct tc_observation *o)
{
    const struct tc_protocol *p = checks->session->protocol;
    struct tc_run_unread *u = &checks->reading;
    const uint32_t n = checks->session->cluster.n;
    /* A run has told the judge itself, and knows the reason. */
    if (!p->auditor || !p->transport || !p->transport->needs_identities || checks->nodes->identities || o->is_gap ||
        u->why[0])
        return;
    const bool may_be_replicas = o->peer < n && (o->node < n || o->node == TC_NODE_NONE);
    if (p->stream ? !may_be_replicas : !is_genuine(checks, o->node, o->peer))
        return;
    snprintf(
        u->why, sizeof u->why,
        "a link of replica %u was not opened%s; only the trace of a run with the replicas' identities has plaintext",
        o->peer, p->stream ? "" : ", or `frame` does not fit its bytes");
    u->has_failed = true; /* turncoat may have closed connections before it gave up */
}

void tc_run_unread_observe(struct tc_run_checks *checks, const struct tc_observation *observation)
{
    struct tc_run_unread *u = &checks->reading;
    const struct tc_message *m = observation->kind == TC_OBS_MESSAGE ? observation->message.message : NULL;
    if (observation->kind == TC_OBS_FAULTS)
        u->faults = observation->faults;
    tc_run_logs_observe(checks, observation);
    if (observation->kind == TC_OBS_SPLICED)
        check_link(checks, observation);
    const struct tc_protocol *p = m || observation->kind == TC_OBS_SPLICED ? find_judged(checks) : NULL;
    if (!p)
        return;
    if (m && m->touched && !m->decoded) {
        tc_links_add(&u->changed, m->from, m->to); /* in both directions: the receiver may answer with an error */
    } else if (m && !m->touched && observation->message.sent && is_genuine(checks, m->from, m->to)) {
        check_message(checks, p, m);
        check_vital(checks, p, m);
    } else if (m && !m->touched && m->from >= TC_CLIENT_FIRST && m->to < checks->session->cluster.n) {
        check_vital(checks, p, m);
    } else if (!m && !observation->is_gap && !u->why[0] && is_genuine(checks, observation->node, observation->peer)) {
        const char *failure = tc_audit_get_failures(p).framing;
        if (observation->exit.status != 0)
            failure = observation->text;
        if (failure)
            snprintf(u->why, sizeof u->why, "what replica %u sends to replica %u is forwarded unread: %s",
                     observation->node, observation->peer, failure);
        else
            snprintf(
                u->why, sizeof u->why,
                "what replica %u sends to replica %u is not read since %.1f s: a message is longer than 64 MiB, or "
                "`frame` does not fit its bytes ('turncoat protocol --trace' shows them)",
                observation->node, observation->peer, (double)observation->time_ns / 1e9);
    }
}

/* The name of a row of votes or proposals without any message; NULL: all have some. */
static const char *find_empty_row(const struct tc_protocol *p)
{
    for (uint32_t i = 0; i < p->row_count; i++)
        if (tc_kind_is_vital(p->rows[i].kind) && p->auditor->count(p, i) == 0)
            return p->rows[i].name;
    return NULL;
}

const char *tc_run_unread_messages(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE])
{
    const struct tc_run_unread *u = &checks->reading;
    const struct tc_protocol *p = find_judged(checks);
    const char *empty = p ? find_empty_row(p) : NULL;
    uint64_t decoded = 0, undecoded = 0;
    if (u->why[0]) {
        snprintf(text, TC_UNREAD_SIZE, "%s", u->why);
        return text;
    }
    for (size_t i = 0; i < TC_UNREAD_BUCKETS; i++) {
        decoded += u->buckets[i].decoded;
        /* A type of which nothing decodes is left out on purpose, unless a row lacks its messages. */
        undecoded += u->buckets[i].decoded > 0 || empty ? u->buckets[i].undecoded : 0;
    }
    if (undecoded < UNDECODED_MIN || undecoded * UNDECODED_SHARE < decoded)
        return NULL;
    snprintf(text, TC_UNREAD_SIZE,
             "%" PRIu64 " different messages between replicas do not decode%s%.60s, and may be votes: add their types "
             "to `schema` ('turncoat protocol --trace' shows their first bytes)",
             undecoded, empty ? ", none is a " : "", empty ? empty : "");
    return text;
}

/* Whether most bytes between replicas were left over when their connections ended, while a row lacks its messages. */
static bool is_misframed(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE])
{
    const struct tc_session *session = checks->session;
    const struct tc_protocol *p = find_judged(checks);
    uint64_t bytes = 0;
    if (!p || !session->engine || checks->reading.why[0] || !find_empty_row(p))
        return false;
    for (uint16_t from = 0; from < session->cluster.n; from++)
        for (uint16_t to = 0; to < session->cluster.n; to++)
            bytes += is_genuine(checks, from, to) ? tc_engine_unframed_bytes(session->engine, from, to) : 0;
    snprintf(text, TC_UNREAD_SIZE,
             "`frame` finds no message in %" PRIu64
             " bytes between replicas; if each message has a connection of its own, write frame = connection {}",
             bytes);
    return bytes > checks->reading.framed_bytes;
}

/* Whether the frame holds bytes back, since it finds no end of their message. Unless it has functions, that counts only
 * if it has never found one. */
static bool is_stalled(const struct tc_run_checks *checks, const struct tc_protocol *p, uint64_t now_ns,
                       char text[static TC_UNREAD_SIZE])
{
    struct tc_partial_frame held;
    char shown[2 * SHOWN_BYTES + 1] = "";
    const bool has_functions = p->auditor && p->auditor->may_stall(p);
    const bool has_no_frames = find_judged(checks) && checks->reading.framed_bytes == 0;
    if ((!has_functions && !has_no_frames) || !checks->session->engine ||
        !tc_engine_oldest_partial(checks->session->engine, &held) || now_ns < held.since_ns + STALLED_NS)
        return false;
    tc_hex_write(shown, held.bytes.data, tc_min(held.bytes.len, SHOWN_BYTES));
    snprintf(text, TC_UNREAD_SIZE,
             "%s no end of a message in %zu bytes (%s%s) of replica %u, which have not "
             "reached replica %u since %.1f s",
             has_functions ? "the functions of `frame` find" : "`frame` finds", held.bytes.len, shown,
             held.bytes.len > SHOWN_BYTES ? "…" : "", held.from, held.to, (double)held.since_ns / 1e9);
    return true;
}

/* Whether no message of a link with streams decodes. A stream without varints is then cut wrongly, and stalls. */
static bool is_miscut(const struct tc_run_checks *checks, const struct tc_protocol *p)
{
    for (size_t i = 0; i < TC_UNREAD_BUCKETS; i++)
        if (checks->reading.buckets[i].decoded > 0)
            return false;
    return p->stream && find_judged(checks);
}

/* What a failing function or adapter has hidden or held back looks like a replica that does nothing. */
static void excuse_failures(const struct tc_run_checks *checks, const struct tc_protocol *p, uint64_t now_ns)
{
    char text[TC_UNREAD_SIZE];
    struct tc_judge *judge = checks->session->judge;
    if (is_stalled(checks, p, now_ns, text)) {
        tc_judge_unread(judge, text);
        tc_judge_excuse(judge, text);
    }
    if (is_misframed(checks, text))
        tc_judge_unread(judge, text);
    if (is_miscut(checks, p))
        tc_judge_excuse(judge, "no message between replicas decodes: check `types` of the link, and `schema`");
    if (checks->reading.has_failed)
        tc_judge_excuse(judge, checks->reading.why);
    const struct tc_audit_failures failures = tc_audit_get_failures(p);
    if (failures.vital || failures.decision)
        tc_judge_excuse(judge, failures.vital ? failures.vital : failures.decision);
}

static void add_unframed(const struct tc_session *session)
{
    for (uint16_t from = 0; session->engine && from < session->cluster.n; from++)
        for (uint16_t to = 0; to < session->cluster.n; to++)
            tc_unread_add_unframed(tc_judge_unread_account(session->judge), from, to,
                                   tc_engine_unframed_bytes(session->engine, from, to));
}

bool tc_run_unread_is_unweighed(const struct tc_run_checks *checks)
{
    const struct tc_unread_account *account = tc_judge_unread_account(checks->session->judge);
    for (uint32_t i = 0; account && i < account->kind_count; i++)
        if (account->kinds[i].what.weight != TC_UNREAD_HARMLESS && account->kinds[i].sum.messages > 0)
            return find_judged(checks) && !checks->session->protocol->has_stated_rules;
    return false;
}

const char *tc_run_unread_note(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE])
{
    struct tc_text t = tc_text_begin(text, TC_UNREAD_SIZE);
    tc_text_add(&t, "turncoat could not read this traffic, which may hold proposals or votes: ");
    const bool is_expected = checks->pass_through || checks->session->protocol->is_undecoded;
    return !is_expected && tc_unread_describe(tc_judge_unread_account(checks->session->judge), &t) ? text : NULL;
}

const char *tc_run_unread_end(struct tc_run_checks *checks, uint64_t now_ns, char text[static TC_UNREAD_SIZE])
{
    const struct tc_protocol *p = checks->session->protocol;
    if (!checks->session->judge)
        return NULL;
    add_unframed(checks->session);
    if (checks->pass_through)
        return NULL;
    if (checks->nodes)
        tc_run_identities_end(checks->nodes);
    excuse_failures(checks, p, now_ns);
    if (tc_run_unread_messages(checks, text) || tc_audit_ask(p, TC_AUDIT_UNREAD, text))
        tc_judge_unread(checks->session->judge, text);
    if (tc_run_unread_decisions(checks, text))
        tc_judge_unread(checks->session->judge, text);
    return tc_audit_ask(p, TC_AUDIT_OMITTED_VIEW, text);
}
