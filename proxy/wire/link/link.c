/* The table of layers, and what follows from the layers of a link. */
#include "layer.h"

#include <sodium.h>

/* TLS needs a clock and randomness, so proxy/worlds/live ends it before the engine. It never enters tc_link.layers. */
const struct tc_layer_class tc_tls_layer = {.name = "tls", .role = TC_LAYER_SECURITY, .below = "tcp"};

const struct tc_layer_class *tc_link_layer_at(size_t index)
{
    static const struct tc_layer_class *const layers[] = {
#define LAYER(name) &tc_##name##_layer,
#include "layers.def"
#undef LAYER
    };
    return index < sizeof layers / sizeof(const struct tc_layer_class *) ? layers[index] : NULL;
}

bool tc_link_has_names(const struct tc_link *link)
{
    for (size_t i = 0; i < link->layer_count; i++)
        if (link->layers[i]->has_names)
            return true;
    return false;
}

const struct tc_layer_class *tc_link_security(const struct tc_link *link)
{
    for (size_t i = 0; i < link->layer_count; i++)
        if (link->layers[i]->key_kinds != 0)
            return link->layers[i];
    return NULL;
}

void tc_link_write_id(const struct tc_link *link, const struct tc_identity *identity,
                      char id[static TC_IDENTITY_ID_SIZE])
{
    const struct tc_layer_class *security = tc_link_security(link);
    if (security && security->write_id)
        security->write_id(identity, id);
    else
        sodium_bin2hex(id, TC_IDENTITY_ID_SIZE, identity->public_key, identity->public_len);
}
