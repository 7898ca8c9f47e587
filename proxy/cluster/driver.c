#include "driver.h"

#include "launch_cometbft.h"
#include "proxy/wire/described/described.h"
#include "reference/cometbft/node/home.h"
#include "reference/cometbft/node/lines.h"
#include "reference/cometbft/node/rpc.h"
#include "reference/cometbft/node/settings.h"
#include "reference/cometbft/protocol.h"
#include "reference/hotstuff/protocol.h"
#include "reference/node/lines.h"
#include "reference/pbft/protocol.h"
#include "reference/tendermint/protocol.h"

static int parse_reference_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                                struct tc_observation *out, struct tc_error *err)
{
    return tc_line_parse(line, arena, out, err);
}

static int parse_cometbft_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                               struct tc_observation *out, struct tc_error *err)
{
    return tc_cometbft_line_parse(line, arena, out, err);
}

static int parse_described_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                                struct tc_observation *out, struct tc_error *err)
{
    const int rc = tc_described_line(tc_described_of(protocol), line, arena, out, err);
    return rc == 1 ? 0 : rc == 0 ? TC_LINE_KNOWN : rc;
}

static const struct tc_driver drivers[] = {
    {&tc_pbft, parse_reference_line, NULL, NULL, NULL, NULL, true},
    {&tc_hotstuff, parse_reference_line, NULL, NULL, NULL, NULL, true},
    {&tc_chained_hotstuff, parse_reference_line, NULL, NULL, NULL, NULL, true},
    {&tc_tendermint, parse_reference_line, NULL, NULL, NULL, NULL, true},
    {&tc_cometbft, parse_cometbft_line, &tc_testnet_launcher, &tc_cometbft_rpc, &tc_cometbft_identities,
     &tc_cometbft_settings, false},
};

const struct tc_driver *tc_driver_of(const struct tc_protocol *protocol)
{
    static const struct tc_driver silent = {0}, printing = {.parse_line = parse_described_line},
                                  asked = {.rpc = &tc_described_endpoint};
    const struct tc_described *described = tc_described_of(protocol);
    if (described && described->description->decided >= 0)
        return described->description->endpoint ? &asked : &printing;
    if (described)
        return &silent;
    for (size_t i = 0; i < sizeof drivers / sizeof *drivers; i++)
        if (drivers[i].protocol == protocol)
            return &drivers[i];
    return NULL;
}
