#include "conditions.h"

#include "proxy/base/random.h"

#define ONE          UINT64_C(65536)
#define TIMEOUT_NS   UINT64_C(200000000) /* what Linux adds to a round trip before it sends a packet again */
#define PACKET_BYTES 1448                /* of a TCP packet on Ethernet */
#define RETRIES_MAX  4                   /* a packet is lost at most so many times in a row */

/* The upper half of the normal distribution, in 65536ths: entry i is the quantile of 1/2 + i/256; the last one, of
 * 1 - 1/2048, ends the tail. */
static const uint32_t normal_quantiles[129] = {
    0,      642,    1283,   1925,   2567,   3210,   3852,   4495,   5139,   5783,   6427,   7072,   7718,
    8365,   9012,   9660,   10310,  10960,  11611,  12263,  12917,  13572,  14228,  14886,  15545,  16206,
    16869,  17533,  18199,  18867,  19536,  20208,  20882,  21559,  22237,  22918,  23601,  24287,  24976,
    25668,  26362,  27059,  27759,  28463,  29170,  29880,  30594,  31311,  32032,  32758,  33487,  34220,
    34958,  35700,  36446,  37198,  37954,  38715,  39482,  40254,  41032,  41816,  42605,  43401,  44203,
    45012,  45828,  46651,  47482,  48320,  49166,  50021,  50884,  51756,  52637,  53528,  54428,  55340,
    56262,  57195,  58140,  59097,  60067,  61051,  62048,  63060,  64087,  65131,  66191,  67268,  68364,
    69480,  70616,  71774,  72954,  74159,  75389,  76647,  77933,  79250,  80600,  81985,  83408,  84871,
    86377,  87931,  89536,  91196,  92917,  94704,  96565,  98507,  100540, 102675, 104924, 107304, 109834,
    112540, 115453, 118613, 122076, 125918, 130248, 135235, 141156, 148519, 158437, 174330, 216085};

/* 2^(i/32) in 65536ths. */
static const uint32_t powers_of_two[33] = {65536,  66971,  68438,  69936,  71468,  73032,  74632,  76266,  77936,
                                           79642,  81386,  83169,  84990,  86851,  88752,  90696,  92682,  94711,
                                           96785,  98905,  101070, 103283, 105545, 107856, 110218, 112631, 115098,
                                           117618, 120194, 122825, 125515, 128263, 131072};

/* Interpolates linearly between two entries; `at` in 65536ths of an entry. */
static uint64_t interpolate(const uint32_t *table, uint64_t at)
{
    const uint64_t low = table[at / ONE], high = table[at / ONE + 1];
    return low + (high - low) * (at % ONE) / ONE;
}

uint64_t tc_log_normal_ns(uint64_t median_ns, uint32_t sigma_milli, uint64_t random)
{
    const bool below = random & 1;
    const uint64_t z = interpolate(normal_quantiles, (random >> 8) % (128 * ONE));
    /* exp(sigma z) = 2^(sigma z log2 e); 94548 / 65536 is log2 e. All in 65536ths. */
    const uint64_t power = z * sigma_milli / 1000 * 94548 / ONE;
    const uint64_t whole = power / ONE, part = interpolate(powers_of_two, power % ONE * 32);
    if (below)
        return (median_ns * ONE / part) >> whole;
    return (median_ns * part / ONE) << whole;
}

/* The link's own entry, or NULL. */
static const struct tc_link_pair *find_pair(const struct tc_link_conditions *c, uint16_t from, uint16_t to)
{
    for (uint32_t i = c->pair_count; i > 0; i--)
        if (c->pairs[i - 1].from == from && c->pairs[i - 1].to == to)
            return &c->pairs[i - 1];
    return NULL;
}

static uint64_t draw_between(uint64_t min_ns, uint64_t max_ns, uint64_t random)
{
    return min_ns + tc_random_below(random, max_ns - min_ns + 1);
}

uint64_t tc_link_latency_ns(const struct tc_link_conditions *c, uint16_t from, uint16_t to, uint64_t random)
{
    const struct tc_link_latency *latency = &c->latency;
    const struct tc_link_pair *pair = find_pair(c, from, to);
    uint64_t base_ns;
    if (pair && pair->has_latency)
        return draw_between(pair->min_ns, pair->max_ns, random);
    switch (latency->model) {
    case TC_LATENCY_LOG_NORMAL:
        base_ns = tc_log_normal_ns(latency->median_ns, latency->sigma_milli, random);
        return latency->max_ns && base_ns > latency->max_ns ? latency->max_ns : base_ns;
    case TC_LATENCY_REGIONS:
        base_ns = latency->region_ns[latency->region[from]][latency->region[to]];
        return base_ns + tc_random_below(random, base_ns * latency->jitter_milli / 1000 + 1);
    case TC_LATENCY_UNIFORM:
    default:
        return draw_between(latency->min_ns, latency->max_ns, random);
    }
}

uint64_t tc_link_latency_most_ns(const struct tc_link_conditions *c)
{
    const struct tc_link_latency *latency = &c->latency;
    uint64_t most_ns = latency->model == TC_LATENCY_UNIFORM      ? latency->max_ns
                       : latency->model == TC_LATENCY_LOG_NORMAL ? latency->median_ns
                                                                 : 0;
    for (size_t i = 0; latency->model == TC_LATENCY_REGIONS && i < TC_REGIONS_MAX; i++)
        for (size_t k = 0; k < TC_REGIONS_MAX; k++)
            if (latency->region_ns[i][k] > most_ns)
                most_ns = latency->region_ns[i][k];
    for (uint32_t i = 0; i < c->pair_count; i++)
        if (c->pairs[i].has_latency && c->pairs[i].max_ns > most_ns)
            most_ns = c->pairs[i].max_ns;
    return most_ns;
}

static uint64_t get_transfer_ns(size_t bytes, uint64_t bytes_per_s)
{
    const unsigned __int128 time_ns = (unsigned __int128)bytes * TC_SECOND_NS / bytes_per_s;
    return time_ns > UINT64_MAX ? UINT64_MAX : (uint64_t)time_ns;
}

/* The link begins to send when the uplink does, and the slower of the two ends it. */
uint64_t tc_link_sending_ns(const struct tc_link_conditions *c, uint16_t from, uint16_t to, uint64_t now_ns,
                            size_t bytes, uint64_t *free_ns, uint64_t *uplink_free_ns)
{
    const struct tc_link_pair *pair = find_pair(c, from, to);
    const uint64_t bandwidth = pair && pair->has_bandwidth ? pair->bandwidth_bytes_per_s : c->bandwidth_bytes_per_s;
    uint64_t start_ns = now_ns, end_ns = now_ns;
    if (c->uplink_bytes_per_s > 0) {
        start_ns = *uplink_free_ns > now_ns ? *uplink_free_ns : now_ns;
        tc_queue_work(uplink_free_ns, now_ns, get_transfer_ns(bytes, c->uplink_bytes_per_s));
        end_ns = *uplink_free_ns;
    }
    if (bandwidth > 0) {
        tc_queue_work(free_ns, start_ns, get_transfer_ns(bytes, bandwidth));
        end_ns = *free_ns > end_ns ? *free_ns : end_ns;
    }
    return end_ns - now_ns;
}

/* How often the packet is lost before it arrives. */
static uint32_t count_losses(uint32_t loss, uint64_t random)
{
    uint32_t count = 0;
    while (count < RETRIES_MAX && (random >> 16 * count) % ONE < loss)
        count++;
    return count;
}

uint64_t tc_link_loss_ns(const struct tc_link_conditions *c, uint16_t from, uint16_t to, uint64_t latency_ns,
                         size_t bytes, uint64_t random)
{
    const struct tc_link_pair *pair = find_pair(c, from, to);
    const uint32_t loss = pair && pair->has_loss ? pair->loss : c->loss;
    uint32_t most = 0;
    if (loss == 0)
        return 0;
    for (size_t at = 0; at < bytes && most < RETRIES_MAX; at += PACKET_BYTES) {
        const uint32_t count = count_losses(loss, tc_random_mix(random, at));
        most = count > most ? count : most;
    }
    return ((UINT64_C(1) << most) - 1) * (2 * latency_ns + TIMEOUT_NS);
}
