#include "output.h"

#include <sys/socket.h>

#define TEXT_MAX ((size_t)4 << 20)

void tc_discovered_output_follow(struct tc_discovered_output *output, const struct tc_discovered_replica *replica)
{
    struct tc_location location;
    struct tc_instance instance;
    struct tc_error ignored = {0}; /* the learned file then says that the decisions are not known */
    if (tc_location_parse(replica->program.at, false, &location, NULL) < 0 || !tc_way_has_engine(location.way))
        return;
    const struct tc_way_class *way = tc_way_of(location.way);
    if (way->inspect(&location, &instance, &ignored) == 0)
        (void)way->follow_log(&location, &instance, NULL, &output->tool, &ignored);
    output->has_times = output->is_in_time = location.way != TC_WAY_PODMAN;
}

/* Returns the number of bytes that remain. */
static size_t remove_times(struct tc_discovered_output *output, uint8_t *bytes, size_t len)
{
    size_t kept = 0;
    for (size_t i = 0; i < len; i++) {
        const uint8_t byte = bytes[i];
        if (output->is_in_time) {
            output->is_in_time = byte != ' ';
        } else {
            bytes[kept++] = byte;
            output->is_in_time = output->has_times && byte == '\n';
        }
    }
    return kept;
}

void tc_discovered_output_read(struct tc_discovered_output *output)
{
    uint8_t bytes[16384];
    while (output->tool.pid && output->text.len + sizeof bytes <= TEXT_MAX) {
        const ssize_t len = recv(output->tool.fd, bytes, sizeof bytes, MSG_DONTWAIT);
        if (len <= 0)
            return;
        (void)tc_bytes_append(&output->text, (struct tc_slice){bytes, remove_times(output, bytes, (size_t)len)});
    }
}

void tc_discovered_output_end(struct tc_discovered_output *output)
{
    (void)tc_tool_end(&output->tool, 0);
    output->tool = (struct tc_tool){0};
}
