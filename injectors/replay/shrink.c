/* Delta debugging of recorded choices. The result depends on the order of the attempts, so the search is repeated in
 * other orders while many choices remain, and the smallest result is used. */
#include "replay.h"

#include <stdlib.h>
#include <string.h>

#define PAIRS_MAX 32

struct shrink {
    uint32_t count, tried_max, tried;
    bool *left_out; /* best result for the current order */
    bool *trial;
    const uint32_t *order; /* permutation of all choices; NULL: increasing */
    uint32_t *kept;        /* remaining choices, in this order */
    uint32_t kept_count;
    tc_shrink_fails_fn *fails;
    void *self;
};

static void list_kept(struct shrink *s)
{
    s->kept_count = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        const uint32_t choice = s->order ? s->order[i] : i;
        if (!s->left_out[choice])
            s->kept[s->kept_count++] = choice;
    }
}

/* Runs `trial` and adopts it if the failure still occurs. 1, 0, or an error. */
static int run_trial(struct shrink *s)
{
    s->tried++;
    const int fails = s->fails(s->self, s->trial, s->count);
    if (fails == TC_EINTERRUPTED) {
        s->tried_max = s->tried;
        return 0;
    }
    if (fails <= 0)
        return fails;
    memcpy(s->left_out, s->trial, s->count * sizeof *s->trial);
    list_kept(s);
    return 1;
}

/* Also omits kept[from … to-1]. */
static int try_omitting(struct shrink *s, uint32_t from, uint32_t to)
{
    memcpy(s->trial, s->left_out, s->count * sizeof *s->trial);
    for (uint32_t i = from; i < to; i++)
        s->trial[s->kept[i]] = true;
    return run_trial(s);
}

static int try_omitting_pair(struct shrink *s, uint32_t one, uint32_t other)
{
    memcpy(s->trial, s->left_out, s->count * sizeof *s->trial);
    s->trial[one] = s->trial[other] = true;
    return run_trial(s);
}

/* Tries to omit pairs of choices, if few remain: for example a drop and the action that compensates for it can only be
 * omitted together. 1: a pair was omitted. */
static int omit_pairs(struct shrink *s)
{
    if (s->kept_count > PAIRS_MAX)
        return 0;
    for (uint32_t i = s->kept_count; i-- > 1;)
        for (uint32_t k = i; k-- > 0 && s->tried < s->tried_max;) {
            const int fails = try_omitting_pair(s, s->kept[k], s->kept[i]);
            if (fails != 0)
                return fails;
        }
    return 0;
}

/* Tries to omit each piece of this size, starting with the last: choices after the failure are irrelevant and are
 * omitted first, together. 1: a piece was omitted. */
static int omit_pieces(struct shrink *s, uint32_t size)
{
    int has_omitted = 0;
    for (uint32_t end = s->kept_count; end > 0 && s->tried < s->tried_max;) {
        const uint32_t from = end > size ? end - size : 0;
        const int fails = try_omitting(s, from, end);
        if (fails < 0)
            return fails;
        has_omitted |= fails;
        end = from < s->kept_count ? from : s->kept_count; /* `fails` may have omitted more */
    }
    return has_omitted;
}

static int shrink_in_order(struct shrink *s, bool *minimal)
{
    uint32_t size = s->kept_count;
    *minimal = s->kept_count == 0;
    while (s->kept_count > 0 && s->tried < s->tried_max) {
        if (size > s->kept_count)
            size = s->kept_count;
        const int has_omitted = omit_pieces(s, size);
        if (has_omitted < 0)
            return has_omitted;
        /* No single choice could be omitted in a whole pass. */
        *minimal = s->kept_count == 0 || (size == 1 && !has_omitted && s->tried < s->tried_max);
        if (*minimal) {
            const int pairs = omit_pairs(s);
            if (pairs <= 0)
                return pairs;
            *minimal = false;
        }
        if (size > 1)
            size = (size + 1) / 2;
    }
    return 0;
}

/* Shrinks `from` in one order after another; the smallest result goes to `best`. */
static int shrink_in_all_orders(struct shrink *s, const struct tc_shrink_search *how, const bool *from, bool *best,
                                struct tc_shrink_result *out)
{
    int status = 0;
    for (uint32_t start = 0; status == 0 && s->tried < s->tried_max; start++) {
        bool minimal;
        s->order = how->orders ? how->orders + (size_t)start * s->count : NULL;
        memcpy(s->left_out, from, s->count * sizeof *from);
        list_kept(s);
        status = shrink_in_order(s, &minimal);
        if (status == 0 && (start == 0 || s->kept_count < out->kept)) {
            memcpy(best, s->left_out, s->count * sizeof *best);
            out->kept = s->kept_count;
            out->minimal = minimal;
        }
        if (start + 1 >= how->order_count || out->kept <= how->enough || s->tried >= how->enough_runs)
            break;
    }
    return status;
}

int tc_shrink(uint32_t count, bool *left_out, const struct tc_shrink_search *how, tc_shrink_fails_fn *fails, void *self,
              struct tc_shrink_result *out)
{
    struct shrink s = {.count = count, .tried_max = how->tried_max, .fails = fails, .self = self};
    bool *from = malloc((count + (size_t)1) * sizeof *from);
    s.left_out = malloc((count + (size_t)1) * sizeof *s.left_out);
    s.trial = malloc((count + (size_t)1) * sizeof *s.trial);
    s.kept = malloc((count + (size_t)1) * sizeof *s.kept);
    int status = from && s.left_out && s.trial && s.kept ? 0 : TC_EMEMORY;
    *out = (struct tc_shrink_result){.kept = count};
    if (status == 0) {
        memcpy(from, left_out, count * sizeof *from);
        status = shrink_in_all_orders(&s, how, from, left_out, out);
        out->tried = s.tried;
    }
    free(from);
    free(s.left_out);
    free(s.trial);
    free(s.kept);
    return status;
}
