/* Arbitrary bytes as a packet in a replica's network, of each kind and in both directions. */
#include "proxy/nodes/lab/dials.h"

#include <linux/if_ether.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint16_t types[] = {ETH_P_IP, ETH_P_IPV6, ETH_P_ARP};
    for (size_t i = 0; i < 2 * (sizeof types / sizeof *types); i++) {
        struct tc_lab_dial dial;
        if (tc_dials_parse((struct tc_slice){data, size}, types[i / 2], i % 2, &dial) &&
            !memchr(dial.name, '\0', sizeof dial.name))
            abort();
    }
    return 0;
}
