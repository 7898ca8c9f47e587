/* Quorums and members of a described protocol. The file's functions compute them; they are needed for every message, so
 * the answers are kept.
 *
 * If messages name their `epoch`, an epoch begins at the sequence number for which more than f replicas have named
 * it. If proposals have no sequence number, it begins with the first decision of one of its proposals. From an
 * epoch's first vote or view change until it has begun, both the old and the new members must tolerate the faulty
 * replicas. Oracles and scripts follow views that restart with an epoch. The rules of a chain need `epochs = true`
 * for that. */
#include "parts.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define SETS_KEPT   16
#define EPOCHS_KEPT 256

struct tc_members {
    struct known_quorum {
        uint64_t n, f, votes; /* votes 0: not computed */
    } quorums[TC_QUORUM_COUNT], powers[TC_QUORUM_COUNT];
    struct known_set {
        uint64_t epoch;
        uint32_t n, group; /* n 0: not computed */
        struct tc_power_set set;
    } sets[SETS_KEPT]; /* by epoch and group */
    struct beginning {
        uint64_t epoch, sequence;
    } beginnings[EPOCHS_KEPT]; /* by rising epoch */
    size_t beginning_count;
    struct beginning named[TC_REPLICAS_MAX]; /* by replica: its latest epoch, and its lowest sequence number in that */
    struct tc_nodeset naming;                /* the replicas with such an entry */
    uint64_t highest[TC_REPLICAS_MAX]; /* by replica: the highest epoch of its proposals, votes and view changes */
};

struct tc_members *tc_members_new(void)
{
    return calloc(1, sizeof(struct tc_members));
}

void tc_members_clear(struct tc_members *members)
{
    members->beginning_count = 0;
    members->naming = (struct tc_nodeset){0};
    memset(members->highest, 0, sizeof members->highest);
    for (size_t i = 0; i < SETS_KEPT; i++)
        members->sets[i].n = 0;
}

/* ---- quorums ---- */

/* The entry of `quorum` that applies. */
static int find_entry(const struct tc_description *d, enum tc_kind kind, enum tc_phase phase)
{
    const int entry = kind == TC_KIND_VIEW_CHANGE  ? TC_QUORUM_VIEW_CHANGE
                      : kind == TC_KIND_CHECKPOINT ? TC_QUORUM_CHECKPOINT
                      : kind == TC_KIND_VOTE       ? (int)phase
                                                   : TC_QUORUM_DEFAULT;
    return d->quorums[entry] > 0 ? entry : TC_QUORUM_DEFAULT;
}

/* `usual` without a function, or if its answer is not from 1 to n. */
static uint64_t ask_quorum(struct tc_described *p, struct known_quorum *known, int entry, uint64_t n, uint64_t f,
                           uint64_t usual)
{
    const int function = p->description->quorums[entry];
    const struct tc_scope scope = {.numbers = {n, f}, .number_count = 3, .node = TC_NODE_NONE};
    uint64_t votes;
    known += entry;
    if (known->votes == 0 || known->n != n || known->f != f) {
        const bool is_given = function > 0 && tc_described_ask_number(p, function, &scope, &votes);
        *known = (struct known_quorum){n, f, is_given && votes > 0 && votes <= n ? votes : usual};
    }
    return known->votes;
}

uint32_t tc_described_quorum_of(const struct tc_protocol *self, const struct tc_cluster *cluster, enum tc_kind kind,
                                enum tc_phase phase)
{
    struct tc_described *p = tc_described_of(self);
    const uint32_t n = tc_group_size(cluster);
    const uint32_t f = cluster->group_count ? tc_group_bearable(cluster, tc_group_chosen(cluster)) : cluster->f;
    return (uint32_t)ask_quorum(p, p->known->quorums, find_entry(p->description, kind, phase), n, f, (n + f + 2) / 2);
}

uint32_t tc_described_quorum(const struct tc_protocol *self, const struct tc_cluster *cluster)
{
    return tc_described_quorum_of(self, cluster, TC_KIND_OTHER, TC_PHASE_NONE);
}

uint64_t tc_described_quorum_power(const struct tc_protocol *self, uint64_t total, enum tc_kind kind,
                                   enum tc_phase phase)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_description *d = p->description;
    const uint64_t f = total > 0 ? (total - 1) / 3 : 0;
    const bool has_heads = (self->votes_weigh || d->group_of > 0) && !d->has_weights;
    return ask_quorum(p, p->known->powers, find_entry(d, kind, phase), total, f,
                      has_heads ? (total + f + 2) / 2 : 2 * total / 3 + 1);
}

/* Warns of one entry of `quorum`, for a total power n of which f may be faulty. */
static bool warn_of_entry(struct tc_described *p, int entry, uint64_t n, uint64_t f,
                          char text[static TC_QUORUM_WARNING_SIZE])
{
    const struct tc_description *d = p->description;
    const struct tc_scope scope = {.numbers = {n, f}, .number_count = 3, .node = TC_NODE_NONE};
    uint64_t votes;
    if (d->quorums[entry] == 0)
        return false;
    const char *name = d->functions.name(d->functions.self, d->quorums[entry]);
    if (!tc_described_ask_number(p, d->quorums[entry], &scope, &votes) || votes == 0 || votes > n)
        snprintf(text, TC_QUORUM_WARNING_SIZE,
                 "%.40s gives no number from 1 to n for n = %" PRIu64 " and f = %" PRIu64 ": the usual quorum is used",
                 name, n, f);
    else if (2 * votes <= n + f)
        snprintf(text, TC_QUORUM_WARNING_SIZE,
                 "%.40s is %" PRIu64 " for n = %" PRIu64 " and f = %" PRIu64
                 ": two such quorums need not share a correct "
                 "replica, which takes %" PRIu64 ". If the program counts so, it may not be safe",
                 name, votes, n, f, (n + f) / 2 + 1);
    else
        return false;
    return true;
}

const char *tc_described_quorum_warning(struct tc_described *protocol, const struct tc_cluster *cluster,
                                        char text[static TC_QUORUM_WARNING_SIZE])
{
    const struct tc_protocol *base = &protocol->base;
    struct tc_cluster whole = *cluster, first;
    tc_described_groups(base, &whole, &(struct tc_error){0});
    tc_group_select(&whole, 1, &first);
    cluster = &first;
    const uint32_t n = tc_group_size(cluster);
    const struct tc_power_set *set =
        base->members ? base->members(base, cluster, &(struct tc_statement){.has_epoch = true}) : NULL;
    uint64_t total = 0;
    for (uint32_t i = 0; i < cluster->n; i++)
        total += cluster->powers[i];
    total = set ? set->total : total;
    if (total == 0 && cluster->quorum > 0) {
        snprintf(text, TC_QUORUM_WARNING_SIZE,
                 "the quorum of the cluster file is %" PRIu32 " for n = %" PRIu32 " and f = %" PRIu32
                 ": two such quorums need not share a correct replica",
                 cluster->quorum, n, cluster->f);
        return 2 * cluster->quorum <= n + cluster->f ? text : NULL;
    }
    for (int entry = 0; entry < TC_QUORUM_COUNT; entry++)
        if (warn_of_entry(protocol, entry, total ? total : n, total ? (total - 1) / 3 : cluster->f, text))
            return text;
    return NULL;
}

/* ---- epochs ---- */

static void add_beginning(struct tc_members *members, const struct beginning *s)
{
    struct beginning *all = members->beginnings;
    size_t at = members->beginning_count;
    while (at > 0 && all[at - 1].epoch > s->epoch)
        at--;
    if (at > 0 && all[at - 1].epoch == s->epoch) {
        all[at - 1].sequence = s->sequence < all[at - 1].sequence ? s->sequence : all[at - 1].sequence;
        return;
    }
    if (members->beginning_count == EPOCHS_KEPT) {
        if (at-- == 0)
            return;
        memmove(all, all + 1, --members->beginning_count * sizeof *all);
    }
    memmove(all + at + 1, all + at, (members->beginning_count++ - at) * sizeof *all);
    all[at] = *s;
}

/* Whether more than f replicas have named the epoch at that sequence number or before. */
static bool is_confirmed(const struct tc_members *members, const struct tc_cluster *cluster,
                         const struct beginning *claim)
{
    uint32_t count = 0;
    for (uint32_t node = 0; node < cluster->n; node++)
        count += tc_nodeset_has(&members->naming, node) && members->named[node].epoch == claim->epoch &&
                 members->named[node].sequence <= claim->sequence;
    return count > cluster->f;
}

void tc_members_note(struct tc_members *members, const struct tc_cluster *cluster, uint16_t replica,
                     const struct tc_statement *s)
{
    struct beginning *own = &members->named[replica];
    const bool is_step = s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE || s->kind == TC_KIND_VIEW_CHANGE;
    if (is_step && s->epoch > members->highest[replica])
        members->highest[replica] = s->epoch;
    if (!s->has_sequence || (s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_VOTE) ||
        (tc_nodeset_has(&members->naming, replica) && own->epoch == s->epoch && own->sequence <= s->sequence))
        return;
    tc_nodeset_add(&members->naming, replica);
    *own = (struct beginning){s->epoch, s->sequence};
    for (uint32_t node = 0; node < cluster->n; node++)
        if (members->named[node].epoch == s->epoch && is_confirmed(members, cluster, &members->named[node]))
            add_beginning(members, &members->named[node]);
}

void tc_members_decide(const struct tc_described *p, const struct tc_value *value, uint64_t sequence)
{
    const struct tc_seen_proposal *proposal = tc_seen_find(p->seen, (struct tc_slice){value->bytes, TC_VALUE_SIZE});
    if (value->state == TC_VALUE_BYTES && proposal && proposal->has_epoch && !proposal->has_sequence)
        add_beginning(p->known, &(struct beginning){proposal->epoch, sequence});
}

/* The latest epoch that began at the sequence number or before it. Before the first message, the latest is 0. */
static bool find_epoch(struct tc_described *p, const struct tc_cluster *cluster, uint64_t sequence, uint64_t *epoch)
{
    const struct tc_members *known = p->known;
    size_t at = known->beginning_count;
    if (sequence == TC_SEQUENCE_COMING) {
        *epoch = 0;
        for (uint32_t node = 0; node < cluster->n; node++)
            if (tc_group_counts(cluster, node) && known->highest[node] > *epoch)
                *epoch = known->highest[node];
        return *epoch > 0;
    }
    if (p->description->epoch_of > 0) {
        const struct tc_seen_proposal *latest = cluster->group_count ? tc_seen_of_group(p->seen, cluster, NULL)
                                                                     : tc_seen_other(p->seen, &(struct tc_value){0});
        if (sequence == TC_SEQUENCE_LATEST && latest && latest->has_epoch && !latest->has_sequence) {
            *epoch = latest->epoch;
            return true;
        }
        const uint64_t asked = sequence != TC_SEQUENCE_LATEST ? sequence : latest ? latest->sequence : 0;
        const struct tc_scope scope = {.numbers = {asked}, .number_count = 1, .node = TC_NODE_NONE};
        return tc_described_ask_number(p, p->description->epoch_of, &scope, epoch);
    }
    while (at > 0 && known->beginnings[at - 1].sequence > sequence)
        at--;
    *epoch = at > 0 ? known->beginnings[at - 1].epoch : 0;
    return at > 0 || sequence == TC_SEQUENCE_LATEST;
}

/* ---- members ---- */

/* The total is 0 if they are not known. Powers of the cluster file replace those of the members. */
static void ask_members(struct tc_described *p, const struct tc_cluster *cluster, uint64_t epoch,
                        struct tc_power_set *set)
{
    bool has_powers = false;
    *set = (struct tc_power_set){0};
    for (uint32_t node = 0; node < cluster->n; node++)
        has_powers |= cluster->powers[node] > 0;
    for (uint32_t node = 0; node < tc_cluster_voters(cluster); node++) {
        const struct tc_scope scope = {
            .numbers = {node, epoch, tc_cluster_voters(cluster)}, .number_count = 3, .node = TC_NODE_NONE};
        uint64_t power;
        if (!tc_described_ask_number(p, p->description->power, &scope, &power) || power > TC_POWER_MAX - set->total) {
            set->total = 0;
            return;
        }
        power = tc_group_counts(cluster, node) ? power : 0;
        set->of[node] = has_powers && power > 0 ? cluster->powers[node] : power;
        set->total += set->of[node];
    }
}

const struct tc_power_set *tc_described_members(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                                const struct tc_statement *at)
{
    struct tc_described *p = tc_described_of(self);
    uint64_t epoch = at->epoch;
    if (!at->has_epoch && (!at->has_sequence || !find_epoch(p, cluster, at->sequence, &epoch)))
        return NULL;
    struct known_set *known = &p->known->sets[(epoch + 3 * (uint64_t)cluster->group) % SETS_KEPT];
    if (known->n != cluster->n || known->group != cluster->group || known->epoch != epoch ||
        !p->description->has_epochs) {
        ask_members(p, cluster, epoch, &known->set);
        known->n = cluster->n;
        known->group = cluster->group;
        known->epoch = epoch;
    }
    return known->set.total > 0 ? &known->set : NULL;
}

/* ---- groups ---- */

int tc_described_groups(const struct tc_protocol *protocol, struct tc_cluster *cluster, struct tc_error *err)
{
    struct tc_described *p = tc_described_of(protocol);
    uint32_t f = 0;
    if (!p || p->description->group_of == 0)
        return 0;
    const int rc = tc_described_configure(p, cluster, err); /* the groups may depend on settings */
    if (rc != 0)
        return rc;
    cluster->group_count = 1;
    for (uint32_t node = 0; node < tc_cluster_voters(cluster); node++) {
        const struct tc_scope scope = {
            .numbers = {node, tc_cluster_voters(cluster)}, .number_count = 2, .node = TC_NODE_NONE};
        uint64_t group;
        if (!tc_described_ask_number(p, p->description->group_of, &scope, &group))
            return tc_error_set(err, TC_EUSAGE, "%s: %s", p->description->path, p->last.text);
        cluster->group_of[node] = (uint8_t)group;
        cluster->group_count = group > cluster->group_count ? (uint32_t)group : cluster->group_count;
    }
    for (uint32_t group = 1; group <= cluster->group_count; group++) {
        const struct tc_nodeset members = tc_group_members(cluster, group);
        if (tc_nodeset_empty(&members))
            return tc_error_set(err, TC_EUSAGE, "%s: groups: none of the %u replicas is in group %u",
                                p->description->path, cluster->n, group);
        f = tc_group_bearable(cluster, group) > f ? tc_group_bearable(cluster, group) : f;
    }
    cluster->f = f;
    return 0;
}
