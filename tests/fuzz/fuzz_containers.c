/* Arbitrary JSON as the answers of Docker, Podman and Kubernetes: no crash, and no name that looks like an option. */
#include "proxy/nodes/running/events.h"
#include "proxy/nodes/running/pods.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_ending(struct tc_ending ending)
{
    if (ending.ender >= TC_ENDER_COUNT)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct tc_locations locations; /* large */
    json_auto_t *input = json_loadb((const char *)data, size, 0, NULL);
    const json_t *events = json_object_get(input, "events"), *pods = json_object_get(input, "pods");
    const json_t *object = json_object_get(input, "object");
    struct tc_container_events record = {0};
    for (size_t i = 0; i < json_array_size(events); i++)
        tc_container_events_add(&record, json_array_get(events, i));
    check_ending(tc_container_events_explain(&record, object));

    free(tc_pods_write_selector(object));
    locations.count = 0;
    (void)tc_pods_add(object, pods, &(struct tc_location){0}, &locations, NULL);
    for (size_t i = 0; i < locations.count; i++) {
        struct tc_instance instance = {0};
        (void)tc_pod_read(json_array_get(pods, 0), &locations.list[i], &instance, NULL);
        if (locations.list[i].name[0] == '-' || instance.name[0] == '-' || instance.container[0] == '-')
            abort();
        check_ending(tc_pod_explain_exit(json_array_get(pods, 1), events, &instance));
    }
    return 0;
}
