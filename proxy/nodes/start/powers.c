/* Brings the voting powers of a cluster file to the replicas. */
#include "powers.h"

#include "driver.h"
#include "lua/host/config/overrides.h"
#include "proxy/nodes/driver/homes.h"
#include "view.h"

#include <stdio.h>

static const struct tc_homes_class *find_homes(const struct tc_cluster_spec *spec)
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    return protocol ? tc_driver_of(protocol)->homes : NULL;
}

int tc_cluster_check_powers(const struct tc_cluster_spec *spec, struct tc_error *err)
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    const struct tc_homes_class *homes = find_homes(spec);
    if (spec->sets_powers && tc_overrides_is_parameter("powers"))
        return 0;
    if (spec->start && protocol && protocol->votes_weigh && !protocol->members)
        return 0;
    if (spec->start)
        return tc_error_set(err, TC_EUSAGE, "the protocol fixes the weight of each vote");
    if (spec->nodes[0].start.argument_count == 0)
        return tc_error_set(err, TC_EUSAGE, "turncoat does not start the replicas");
    if (homes)
        return homes->write_powers(spec, NULL, err);
    return tc_error_set(err, TC_EUSAGE, "the cluster file has no powers = parameter(\"powers\", …)");
}

int tc_commands_write_powers(struct tc_commands *c, struct tc_error *err)
{
    const struct tc_homes_class *homes = find_homes(c->spec);
    if (!c->spec->sets_powers || !homes || homes->write_powers(c->spec, NULL, NULL) < 0)
        return 0;
    snprintf(c->genesis, sizeof c->genesis, "%s/genesis", c->scratch);
    return homes->write_powers(c->spec, c->genesis, err);
}
