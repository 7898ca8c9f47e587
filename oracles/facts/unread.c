/* Counts the traffic between replicas that was not understood. 'turncoat help unread' says what counts, and how
 * each oracle treats it. */
#include "unread.h"

#include <string.h>

#define DESCRIBED_MAX 3 /* kinds in one sentence */
#define AHEAD_MIN     2 /* sequence numbers by which a message may be ahead of all votes, beside the cluster's window */

static bool is_same_kind(const struct tc_unread *a, const struct tc_unread *b)
{
    return a->weight == b->weight && strcmp(a->channel, b->channel) == 0 && strcmp(a->type, b->type) == 0;
}

static struct tc_unread_kind *find_kind(struct tc_unread_account *account, const struct tc_unread *what)
{
    for (uint32_t i = 0; i < account->kind_count; i++)
        if (is_same_kind(&account->kinds[i].what, what))
            return &account->kinds[i];
    return NULL;
}

/* The last entries are kept for the rest of each weight, so that harmless kinds cannot crowd out the others. */
static struct tc_unread_kind *put_kind(struct tc_unread_account *account, const struct tc_unread *what)
{
    const struct tc_unread rest = {.type = "further types", .weight = what->weight};
    struct tc_unread_kind *kind = find_kind(account, what);
    if (!kind && account->kind_count >= TC_UNREAD_KINDS_MAX - TC_UNREAD_WEIGHTS) {
        what = &rest;
        kind = find_kind(account, what);
    }
    if (!kind) {
        kind = &account->kinds[account->kind_count++];
        kind->what = *what;
    }
    return kind;
}

static void add_count(struct tc_unread_count *sum, struct tc_unread_count more)
{
    sum->messages += more.messages;
    sum->bytes += more.bytes;
}

static void add_traffic(struct tc_unread_account *account, struct tc_unread_kind *kind, struct tc_unread_link traffic)
{
    uint32_t i = 0;
    add_count(&account->sum, traffic.sum);
    add_count(&kind->sum, traffic.sum);
    while (i < kind->link_count && (kind->links[i].from != traffic.from || kind->links[i].to != traffic.to))
        i++;
    if (i < kind->link_count)
        add_count(&kind->links[i].sum, traffic.sum);
    else if (i < TC_UNREAD_LINKS_MAX)
        kind->links[kind->link_count++] = traffic;
}

static void note_sequence(struct tc_unread_account *account, uint64_t sequence)
{
    if (sequence > account->top_sequence && sequence < UINT64_MAX / 2)
        account->top_sequence = sequence;
}

static void note_offer(struct tc_unread_account *account, const struct tc_cluster *cluster, uint16_t replica,
                       const struct tc_unread_kind *kind)
{
    /* Before any sequence number is known, the cluster may be at any. */
    const uint64_t last = account->top_sequence ? account->top_sequence + cluster->window + AHEAD_MIN : UINT64_MAX;
    if (kind->what.weight != TC_UNREAD_HARMLESS)
        account->offers[replica] = (struct tc_unread_offer){kind, last};
}

static void count_undecoded(struct tc_unread_account *account, const struct tc_protocol *protocol,
                            const struct tc_cluster *cluster, const struct tc_observation *o)
{
    const char *type = tc_undecoded_type(o);
    const bool may_matter = protocol->may_hold_votes && protocol->may_hold_votes(protocol, type);
    struct tc_unread what = {.weight = may_matter ? TC_UNREAD_UNKNOWN : TC_UNREAD_HARMLESS};
    memcpy(what.type, type, strlen(type) + 1);
    struct tc_unread_kind *kind = put_kind(account, &what);
    add_traffic(account, kind, (struct tc_unread_link){o->node, o->peer, {1, o->undecoded.bytes}});
    note_offer(account, cluster, o->peer, kind);
}

void tc_unread_observe(struct tc_unread_account *account, const struct tc_protocol *protocol,
                       const struct tc_cluster *cluster, const struct tc_observation *observation)
{
    struct tc_unread what;
    if (observation->kind == TC_OBS_EXECUTED)
        note_sequence(account, observation->executed.sequence);
    if (observation->kind == TC_OBS_UNDECODED && observation->node < cluster->n && observation->peer < cluster->n)
        count_undecoded(account, protocol, cluster, observation);
    const struct tc_message *m = observation->kind == TC_OBS_MESSAGE ? observation->message.message : NULL;
    if (!m || m->touched || m->to >= cluster->n)
        return;
    if (m->statement_count > 0 && m->statements[0].kind == TC_KIND_VOTE && m->statements[0].has_sequence)
        note_sequence(account, m->statements[0].sequence);
    if (!tc_protocol_find_unread(protocol, m, &what) || (m->from >= cluster->n && what.weight != TC_UNREAD_VITAL))
        return;
    struct tc_unread_kind *kind = put_kind(account, &what);
    if (observation->message.sent)
        add_traffic(account, kind, (struct tc_unread_link){m->from, m->to, {1, what.bytes}});
    if (observation->message.delivered)
        note_offer(account, cluster, m->to, kind);
}

void tc_unread_add_unframed(struct tc_unread_account *account, uint16_t from, uint16_t to, uint64_t bytes)
{
    static const struct tc_unread unframed = {.type = "unframed", .weight = TC_UNREAD_UNKNOWN};
    if (account && bytes > 0)
        add_traffic(account, put_kind(account, &unframed), (struct tc_unread_link){from, to, {0, bytes}});
}

const struct tc_unread_kind *tc_unread_find_offer(const struct tc_unread_account *account, uint16_t replica,
                                                  uint64_t sequence)
{
    const struct tc_unread_offer *offer = account && replica < TC_REPLICAS_MAX ? &account->offers[replica] : NULL;
    return offer && sequence <= offer->last_sequence ? offer->kind : NULL;
}

static uint64_t count_kind_on(const struct tc_unread_kind *kind, uint16_t from, uint16_t to)
{
    uint64_t unlisted = kind->sum.messages;
    for (uint32_t i = 0; i < kind->link_count; i++) {
        if (kind->links[i].from == from && kind->links[i].to == to)
            return kind->links[i].sum.messages;
        unlisted -= kind->links[i].sum.messages;
    }
    return unlisted;
}

uint64_t tc_unread_count_on(const struct tc_unread_account *account, uint16_t from, uint16_t to)
{
    uint64_t count = 0;
    for (uint32_t i = 0; account && i < account->kind_count; i++)
        if (account->kinds[i].what.weight != TC_UNREAD_HARMLESS)
            count += count_kind_on(&account->kinds[i], from, to);
    return count;
}

static void describe_kind(const struct tc_unread_kind *kind, struct tc_text *t)
{
    if (kind->sum.messages == 0) {
        tc_text_add(t, "%s bytes outside of any frame", tc_say_number(kind->sum.bytes).text);
        return;
    }
    tc_text_add(t, "%s message%s (%s bytes) of '%s'", tc_say_number(kind->sum.messages).text,
                kind->sum.messages == 1 ? "" : "s", tc_say_number(kind->sum.bytes).text, kind->what.type);
    if (kind->what.channel[0] && strcmp(kind->what.channel, kind->what.type) != 0)
        tc_text_add(t, " on channel %s", kind->what.channel);
}

bool tc_unread_describe(const struct tc_unread_account *account, struct tc_text *t)
{
    bool is_named[TC_UNREAD_KINDS_MAX] = {false};
    for (uint32_t count = 0; account; count++) {
        const struct tc_unread_kind *largest = NULL;
        for (uint32_t i = 0; i < account->kind_count; i++) {
            const struct tc_unread_kind *kind = &account->kinds[i];
            if (!is_named[i] && kind->what.weight != TC_UNREAD_HARMLESS &&
                kind->sum.bytes > (largest ? largest->sum.bytes : 0))
                largest = kind;
        }
        if (!largest)
            return count > 0;
        if (count == DESCRIBED_MAX) {
            tc_text_add(t, " and others");
            return true;
        }
        tc_text_add(t, "%s", count > 0 ? ", " : "");
        describe_kind(largest, t);
        is_named[largest - account->kinds] = true;
    }
    return false;
}
