/* Recognises running CometBFT and Cosmos SDK nodes by their home directories. An edge. */
#ifndef TC_COMETBFT_RECOGNISE_H
#define TC_COMETBFT_RECOGNISE_H

#include "invocation.h"
#include "proxy/nodes/cometbft/settings.h"
#include "proxy/nodes/driver/inspect.h"

/* The home of a running node, and the settings that the node got from there, from its variables and from its flags. */
struct tc_process_home {
    char path[TC_PATH_MAX]; /* absolute, as the node sees it */
    bool has_settings; /* false: config.toml is missing or wrong, and only settings.files is set, to the defaults */
    struct tc_settings settings;
    struct tc_cometbft_places places; /* parts of `config` and `invocation` */
    struct tc_invocation invocation;
    char config[TC_INSPECT_CONFIG_MAX];
};

/* The caller frees the result. NULL: the process is no node or may not be read, or out of memory. */
struct tc_process_home *tc_process_home_open(const struct tc_inspected *process, const char *names);

/* As tc_homes_class.recognise. Sets protocol, id and home, and the ports if config.toml can be read. */
bool tc_cometbft_recognise(const struct tc_inspected *process, struct tc_program *program);

/* As tc_homes_class.process_settings. */
bool tc_cometbft_process_settings(const struct tc_inspected *process, const char *names, struct tc_settings *settings);

#endif
