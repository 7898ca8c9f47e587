/* Cuts the run into windows, has the detector judge each, and keeps the record of each replica. */
#include "suspects.h"

#include "poll.h"
#include "proxy/base/nodeset.h"

#include <assert.h>
#include <stdlib.h>

#define BALLOTS_MIN 8  /* in a window */
#define FRESH_AFTER 10 /* windows */

struct record {
    uint64_t windows[TC_SUSPECT_REASON_COUNT];
    struct tc_suspicion worst[TC_SUSPECT_REASON_COUNT];
    uint64_t first_ns, last_ns;
    uint64_t fresh_from; /* the first window in which it would be fresh */
};

struct tc_suspects {
    struct tc_poll *poll;
    struct tc_detector *detector;
    uint64_t count;   /* windows that have ended */
    uint64_t end_ns;  /* the earliest end of the open window */
    uint32_t ballots; /* counted in it */
    struct tc_suspects_window window;
    struct record records[TC_REPLICAS_MAX];
};

struct tc_suspects *tc_suspects_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env)
{
    struct tc_suspects *s = calloc(1, sizeof *s);
    if (!s)
        return NULL;
    s->window.n = env->cluster->n;
    s->end_ns = TC_SECOND_NS;
    s->poll = tc_poll_new(protocol, env);
    s->detector = tc_detector_new(s->window.n);
    if (s->poll && s->detector)
        return s;
    tc_suspects_free(s);
    return NULL;
}

void tc_suspects_free(struct tc_suspects *s)
{
    if (!s)
        return;
    tc_poll_free(s->poll);
    tc_detector_free(s->detector);
    free(s);
}

static void record_suspicion(struct tc_suspects_window *w, uint32_t replica, struct record *r)
{
    const struct tc_suspicion *now = &w->suspicions[replica];
    struct tc_suspicion *worst = &r->worst[now->reason];
    tc_nodeset_add(&w->named, replica);
    if (w->index >= r->fresh_from)
        tc_nodeset_add(&w->fresh, replica);
    r->fresh_from = w->index + 1 + FRESH_AFTER;
    r->first_ns = r->last_ns ? r->first_ns : w->begin_ns;
    r->last_ns = w->end_ns;
    if (r->windows[now->reason]++ == 0 || now->feature < worst->feature ||
        (now->feature == worst->feature && now->value - now->usual > worst->value - worst->usual))
        *worst = *now;
}

static void end_window(struct tc_suspects *s)
{
    struct tc_suspects_window *w = &s->window;
    assert(s->end_ns > w->end_ns);
    w->index = s->count++;
    w->begin_ns = w->end_ns;
    w->end_ns = s->end_ns;
    w->named = w->fresh = (struct tc_nodeset){0};
    s->ballots = 0;
    tc_poll_take(s->poll, w->features);
    tc_detector_judge(s->detector, w->features, w->suspicions);
    for (uint32_t i = 0; i < w->n; i++)
        if (w->suspicions[i].reason != TC_SUSPECT_NONE)
            record_suspicion(w, i, &s->records[i]);
}

/* Counts the ballots of the open window that take no more votes. True: the window has ended. */
static bool advance(struct tc_suspects *s, uint64_t settled_ns)
{
    uint64_t oldest_ns;
    while ((oldest_ns = tc_poll_oldest_ns(s->poll)) < s->end_ns && oldest_ns <= settled_ns)
        s->ballots += tc_poll_count_oldest(s->poll);
    if (settled_ns < s->end_ns)
        return false;
    const bool is_full = s->ballots >= BALLOTS_MIN;
    const uint64_t next_ns = oldest_ns < settled_ns ? oldest_ns : settled_ns;
    if (is_full)
        end_window(s);
    s->end_ns = (next_ns / TC_SECOND_NS + 1) * TC_SECOND_NS;
    return is_full;
}

const struct tc_suspects_window *tc_suspects_observe(struct tc_suspects *s, const struct tc_observation *o)
{
    if (o->kind != TC_OBS_MESSAGE || !o->message.delivered)
        return NULL;
    const bool has_ended = o->time_ns >= TC_POLL_OPEN_NS && advance(s, o->time_ns - TC_POLL_OPEN_NS);
    tc_poll_deliver(s->poll, o->message.message, o->time_ns);
    return has_ended ? &s->window : NULL;
}

const struct tc_suspects_window *tc_suspects_latest(const struct tc_suspects *s)
{
    return s->count ? &s->window : NULL;
}

struct tc_suspect tc_suspects_get(const struct tc_suspects *s, uint32_t replica)
{
    assert(replica < s->window.n);
    const struct record *r = &s->records[replica];
    struct tc_suspect suspect = {.first_ns = r->first_ns, .last_ns = r->last_ns};
    int most = TC_SUSPECT_NONE;
    for (int reason = 0; reason < TC_SUSPECT_REASON_COUNT; reason++) {
        suspect.windows += r->windows[reason];
        most = r->windows[reason] > r->windows[most] ? reason : most;
    }
    suspect.worst = r->worst[most];
    return suspect;
}
