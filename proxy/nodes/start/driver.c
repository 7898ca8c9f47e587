#include "driver.h"

#include "proxy/protocol/registry/registry.h"

#define TC_PROTOCOL(protocol, replica, client, bugs, driver) extern const struct tc_driver driver;
#include "proxy/protocol/registry/protocols.def"
#undef TC_PROTOCOL

/* In the order of tc_protocols. */
static const struct tc_driver *const built_in[] = {
#define TC_PROTOCOL(protocol, replica, client, bugs, driver) &(driver),
#include "proxy/protocol/registry/protocols.def"
#undef TC_PROTOCOL
};

const struct tc_driver *tc_driver_of(const struct tc_protocol *protocol)
{
    for (size_t i = 0; i < sizeof built_in / sizeof(const struct tc_driver *); i++)
        if (tc_protocols[i] == protocol)
            return built_in[i];
    const struct tc_registry_row *row = tc_registry_find(protocol->name);
    if (row && row->is_model)
        return &tc_reference_driver;
    return !row ? NULL : row->built_in ? tc_driver_of(row->built_in) : row->driver;
}
