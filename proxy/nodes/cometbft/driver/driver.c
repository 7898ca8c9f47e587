/* The driver of CometBFT nodes. */
#include "proxy/protocol/driver.h"
#include "directory.h"
#include "homes.h"
#include "launch.h"
#include "map.h"
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/cometbft/lines.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/nodes/driver/homes.h"
#include "recognise.h"

static int parse_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    return tc_cometbft_line_parse(line, arena, out, err);
}

static const struct tc_homes_class homes = {
    .complete = tc_cometbft_homes_complete,
    .read_directory = tc_cometbft_directory_read,
    .recognise = tc_cometbft_recognise,
    .settings = tc_cometbft_homes_settings,
    .process_settings = tc_cometbft_process_settings,
    .write_settings = tc_cometbft_write_settings,
    .write_powers = tc_cometbft_write_powers,
    .read_map = tc_cometbft_read_map,
    .fresh_text = TC_COMETBFT_FRESH_STATE,
};

/* What a Cosmos SDK node logs at the height of an upgrade plan, and at its halt-height or halt-time. */
static const struct tc_stop_line stop_lines[] = {
    {"UPGRADE *\" NEEDED at", true},
    {"halt per configuration", false},
    {"halting node per configuration", false},
    {NULL, false},
};

const struct tc_driver tc_cometbft_driver = {
    .parse_line = parse_line,
    .launcher = &tc_testnet_launcher,
    .homes = &homes,
    .rpc = &tc_cometbft_rpc,
    .load = &tc_cometbft_load,
    .identities = &tc_cometbft_identities,
    .settings = &tc_cometbft_settings,
    .stop_lines = stop_lines,
    .wait_line = {"Genesis time is in the future",
                  "it sleeps until its genesis time, which is in the future. Set an earlier genesis_time in "
                  "genesis.json or, in virtual time, a later --date"},
    .resign_line = "State sync failed",
    .polls_per_timeout = 60, /* its reactor has a ticker of 100 µs */
    /* By default it makes a block a second, and its nodes dial again five to eight seconds after a cut. */
    .phase_ns =
        {[TC_RUN_BEFORE] = 3 * TC_SECOND_NS, [TC_RUN_DURING] = 10 * TC_SECOND_NS, [TC_RUN_AFTER] = 10 * TC_SECOND_NS},
};
