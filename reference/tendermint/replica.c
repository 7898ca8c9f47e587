/* Creation, and the step function that dispatches events. */
#include "replica_internal.h"

#include <stdlib.h>
#include <string.h>

/* ---- kept bytes ---- */

void tc_tendermint_clear(struct packed *packed)
{
    free(packed->bytes);
    *packed = (struct packed){NULL, 0};
}

bool tc_tendermint_keep(struct tendermint *r, struct packed *packed, struct tc_slice bytes)
{
    uint8_t *copy = tc_replica_alloc_bytes(&r->base, bytes.len);
    if (!copy)
        return false;
    if (bytes.len > 0)
        memcpy(copy, bytes.data, bytes.len);
    free(packed->bytes);
    *packed = (struct packed){copy, bytes.len};
    return true;
}

/* ---- creating and destroying ---- */

static void destroy(struct tc_replica *replica)
{
    struct tendermint *r = (struct tendermint *)replica;
    if (!r)
        return;
    tc_requests_free(&r->base);
    tc_tendermint_rounds_clear(r);
    for (uint32_t i = 0; r->decisions && i < r->base.window; i++)
        tc_tendermint_clear(&r->decisions[i]);
    for (uint32_t i = 0; r->peers && i < r->base.n * EARLY_MAX; i++)
        tc_tendermint_clear(&r->peers[i / EARLY_MAX].early[i % EARLY_MAX].frame);
    tc_tendermint_clear(&r->last_commit);
    tc_tendermint_clear(&r->snapshot);
    tc_tendermint_clear(&r->stable_commit);
    free(r->decisions);
    free(r->peers);
    tc_replica_base_free(&r->base);
    free(r);
}

static struct tc_replica *create(const struct tc_replica_config *config, struct tc_error *err)
{
    struct tendermint *r = calloc(1, sizeof *r);
    if (!r)
        goto out_of_memory;
    if (tc_replica_base_init(&r->base, config, err) != 0) {
        free(r);
        return NULL;
    }
    r->decisions = calloc(r->base.window, sizeof *r->decisions);
    r->peers = calloc(r->base.n, sizeof *r->peers);
    for (uint32_t i = 0; r->peers && i < r->base.n; i++)
        r->peers[i].status_ns = r->peers[i].answer_ns = TC_NEVER_NS;
    if (r->decisions && r->peers) {
        tc_tendermint_begin_height(r);
        return (struct tc_replica *)r;
    }
    destroy((struct tc_replica *)r);
out_of_memory:
    tc_error_set(err, TC_EMEMORY, "replica %u: out of memory", (unsigned)config->id);
    return NULL;
}

/* ---- frames ---- */

typedef void handler(struct tendermint *r, const Wire__Envelope *envelope);

static handler *const handlers[] = {
    [TENDERMINT__TYPE__PROPOSAL] = tc_tendermint_on_proposal, [TENDERMINT__TYPE__PREVOTE] = tc_tendermint_on_vote,
    [TENDERMINT__TYPE__PRECOMMIT] = tc_tendermint_on_vote,    [TENDERMINT__TYPE__STATUS] = tc_tendermint_on_status,
    [TENDERMINT__TYPE__DECISION] = tc_tendermint_on_decision, [TENDERMINT__TYPE__STATE] = tc_tendermint_on_state,
};

static void on_frame(struct tendermint *r, struct tc_slice frame)
{
    const Wire__Envelope *envelope = tc_replica_open(&r->base, frame);
    if (!envelope)
        return;
    const uint32_t type = tc_tendermint_type(envelope);
    if (type == WIRE__TYPE__REQUEST) {
        const struct tc_kept_request *request = tc_request_receive(&r->base, envelope);
        if (request)
            tc_request_forward(&r->base, request, tc_tendermint_proposer(r, r->height, tc_tendermint_round(r)));
        return;
    }
    handler *handle = type < sizeof handlers / sizeof handlers[0] ? handlers[type] : NULL;
    if (handle && envelope->sender < r->base.n)
        handle(r, envelope);
    else
        tc_replica_complain(&r->base, r->base.from, "unexpected message of type %u from node %u", type,
                            envelope->sender);
}

/* ---- events ---- */

static void start(struct tendermint *r)
{
    r->base.replaying = false;
    r->base.started = true;
    r->dirty = false;
    tc_tendermint_observe_powers(r);
    tc_replica_observe_view(&r->base);
    if (r->stable.height > 0)
        tc_tendermint_observe_stable(r);
}

static int dispatch_event(struct tendermint *r, const struct tc_replica_event *event)
{
    if (event->kind == TC_REPLICA_RECORD)
        return r->base.started ? TC_EMALFORMED : tc_tendermint_replay(r, event->bytes);
    if (event->kind == TC_REPLICA_START && !r->base.started)
        start(r);
    if (!r->base.started)
        return 0;
    if (event->kind == TC_REPLICA_FRAME) {
        r->base.from = event->peer;
        on_frame(r, event->bytes);
    } else if (event->kind == TC_REPLICA_TIMER) {
        tc_tendermint_timeout(r);
    } else if (event->kind == TC_REPLICA_LINK && (r->height > 1 || tc_tendermint_has_work(r))) {
        tc_tendermint_send_status(r, event->peer);
    }
    return 0;
}

/* Applies the rules, and the messages that wait for a height that begins in this step. A proposal of its own may let a
 * replica vote at once, and with it others, so all is repeated until nothing changes. */
static void settle(struct tendermint *r)
{
    struct tc_slice frame;
    bool proposed;
    do {
        tc_tendermint_advance(r);
        while ((frame = tc_tendermint_take_early(r)).len > 0) {
            on_frame(r, frame);
            tc_tendermint_advance(r);
        }
        proposed = r->proposed;
        tc_tendermint_propose(r);
    } while (r->proposed != proposed && !r->base.out_of_memory);
}

static int step(struct tc_replica *replica, const struct tc_replica_event *event, struct tc_outputs *out)
{
    struct tendermint *r = (struct tendermint *)replica;
    tc_replica_step_begin(&r->base, event->now_ns);
    const int rc = r->base.out_of_memory ? TC_EMEMORY : dispatch_event(r, event);
    if (rc == 0 && r->base.started) {
        settle(r);
        if (r->dirty)
            tc_tendermint_record_voting(r);
        r->dirty = false;
        tc_tendermint_update_timers(r);
    }
    return tc_replica_step_end(&r->base, rc, out);
}

static uint64_t deadline_ns(const struct tc_replica *replica)
{
    const struct tendermint *r = (const struct tendermint *)replica;
    uint64_t first = r->resend_ns;
    for (uint32_t i = 0; i < STEP_COUNT; i++)
        first = r->deadlines_ns[i] < first ? r->deadlines_ns[i] : first;
    return first;
}

const struct tc_replica_class tc_tendermint_replica = {
    .create = create,
    .step = step,
    .deadline_ns = deadline_ns,
    .destroy = destroy,
};

const struct tc_bug_row tc_tendermint_bugs[] = {
#define TC_BUG TC_BUG_ROW
#include "reference/replica/bugs.def" /* first: their bits are the same in all protocols */

#include "bugs.def"
#undef TC_BUG
    {0}};
