/* The keys of `load` that describe the built-in load of a chain. */
#include "proxy/protocol/transactions.h"
#include "scenario_read.h"

#define RATE_MAX 100000

void tc_chain_load_read(struct tc_reader *r, int table, struct tc_chain_load *load)
{
    *load = TC_CHAIN_LOAD_DEFAULTS;
    uint64_t burst = 0, least = load->bytes_min;
    load->is_given = tc_read_number(r, table, "load", "transactions", 0.001, RATE_MAX, &load->transactions_per_s);
    load->is_given |= tc_read_number(r, table, "load", "queries", 0.001, RATE_MAX, &load->queries_per_s);
    load->is_given |= tc_read_integer(r, table, "load", "burst", 0, TC_BURST_COUNT_MAX, &burst);
    load->is_given |= tc_read_seconds(r, table, "load", "burst_period", 0.01, 86400, &load->burst_period_ns);
    load->is_given |=
        tc_read_integer(r, table, "load", "bytes_min", TC_TRANSACTION_BYTES_MIN, TC_BURST_BYTES_MAX, &least);
    uint64_t most = least > load->bytes_max ? least : load->bytes_max;
    load->is_given |= tc_read_integer(r, table, "load", "bytes_max", least, TC_BURST_BYTES_MAX, &most);
    load->burst = (uint32_t)burst;
    load->bytes_min = (uint32_t)least;
    load->bytes_max = (uint32_t)most;
}
