/* Models of the simulated links, disks and clocks. Types only, so that scenarios can set them without including the
 * simulation. */
#ifndef TC_SIM_MODELS_H
#define TC_SIM_MODELS_H

#include "injectors/conditions.h"
#include "proxy/base/types.h"

#define TC_SIM_DRIFT_PPM_MAX 100000

struct tc_sim_network {
    struct tc_link_conditions links;
    /* Before the global stabilisation time every write takes up to gst_delay_ns longer and breaks its connection with a
     * probability of gst_loss / 65536. 0: the network is good from the start. */
    uint64_t gst_ns, gst_delay_ns;
    uint32_t gst_loss;
};

/* Which unsynced records survive a crash. Synced records always do. */
enum tc_sim_unsynced { TC_SIM_UNSYNCED_SOME = 0, TC_SIM_UNSYNCED_LOST, TC_SIM_UNSYNCED_KEPT };

struct tc_sim_disk {
    uint64_t sync_min_ns, sync_max_ns; /* one sync; both 0: none at all */
    uint64_t slow_ns;                  /* added to each sync of the nodes in `slow` */
    struct tc_nodeset slow;
    enum tc_sim_unsynced unsynced;
};

/* A node's clock shows offset_ns plus the time since the start, which runs faster by drift_ppm. */
struct tc_sim_clock {
    uint64_t offset_ns;
    int32_t drift_ppm; /* -100000 … 100000 */
};

#endif
