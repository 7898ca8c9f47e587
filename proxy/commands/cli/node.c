/* turncoat replica, turncoat client: the processes of a reference cluster. turncoat run starts them. */
#include "command.h"

#include "lua/host/config/protocol_file.h"
#include "reference/node/client.h"
#include "reference/node/node.h"
#include "reference/replica/bugs.h"

static int require_option(const struct tc_arguments *a, enum tc_option_id option, struct tc_error *err)
{
    if (tc_arguments_has(a, option))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "'turncoat %s' needs --%s %s: %s", tc_commands[a->command].name,
                        tc_options[option].name, tc_options[option].argument, tc_options[option].help);
}

int tc_command_replica(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_node_options options = {.listen_fd = -1};
    uint64_t id, listen_fd;
    int result = 0;
    const enum tc_option_id required[] = {TC_OPTION_CONFIG, TC_OPTION_KEY, TC_OPTION_DATA, TC_OPTION_ID};
    for (size_t i = 0; i < sizeof required / sizeof *required; i++)
        if ((result = require_option(a, required[i], err)) < 0)
            return result;
    if ((result = tc_arguments_u64(a, TC_OPTION_ID, 0, &id, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_LISTEN_FD, UINT32_MAX, &listen_fd, err)) < 0)
        return result;
    const char *model = a->values[TC_OPTION_PROTOCOL];
    const struct tc_protocol *protocol;
    if (model && (result = tc_protocol_named(tc_command_lua_dir(a), model, &protocol, err)) < 0)
        return result;
    if (id >= (model ? TC_NODES_MAX : TC_REPLICAS_MAX))
        return tc_error_set(err, TC_EUSAGE, "--id expects 0 to %d, found %llu", TC_REPLICAS_MAX - 1,
                            (unsigned long long)id);
    options.id = (uint16_t)id;
    options.listen_fd = listen_fd == UINT32_MAX ? -1 : (int)listen_fd;
    options.config_path = a->values[TC_OPTION_CONFIG];
    options.key_path = a->values[TC_OPTION_KEY];
    options.data_dir = a->values[TC_OPTION_DATA];
    options.bug = tc_arguments_text(a, TC_OPTION_BUG, "");
    if (*options.bug && !tc_bug_find(options.bug))
        return tc_error_set(err, TC_EUSAGE, "unknown bug '%s'; 'turncoat list bugs' lists the seeded bugs",
                            options.bug);
    return tc_node_run(&options, err);
}

int tc_command_client(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_client_options options = {.config_path = a->values[TC_OPTION_CONFIG],
                                        .key_dir = a->values[TC_OPTION_KEY_DIR]};
    uint64_t clients, value_bytes, keys, rate;
    int result;
    if ((result = require_option(a, TC_OPTION_CONFIG, err)) < 0 ||
        (result = require_option(a, TC_OPTION_KEY_DIR, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_CLIENTS, 0, &clients, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_VALUE_BYTES, 0, &value_bytes, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_KEYS, 0, &keys, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_RATE, 0, &rate, err)) < 0 ||
        (result = tc_arguments_time_ns(a, TC_OPTION_THINK, 0, &options.think_ns, err)) < 0 ||
        (result = tc_command_seed(a, &options.seed, err)) < 0)
        return result;
    options.clients = (uint32_t)clients;
    options.value_bytes = (uint32_t)value_bytes;
    options.keys = (uint32_t)keys;
    options.rate_per_s = (double)rate;
    return tc_client_run(&options, err);
}
