/* Recognises running CometBFT and Cosmos SDK nodes by their home directories. An edge. */
#ifndef TC_COMETBFT_RECOGNISE_H
#define TC_COMETBFT_RECOGNISE_H

#include "proxy/nodes/driver/inspect.h"
#include "proxy/protocol/settings.h"

/* As tc_homes_class.recognise. Sets protocol, id and home, and the ports if config.toml can be read. */
bool tc_cometbft_recognise(const struct tc_inspected *process, const char *arguments, size_t len,
                           struct tc_program *program);

/* As tc_homes_class.process_settings. */
bool tc_cometbft_process_settings(const struct tc_inspected *process, struct tc_settings *settings);

#endif
