/* What the ways share, and the way of ssh. */
#include "way.h"

#include "programs.h"

#include <stdio.h>
#include <string.h>

#define GREETING  "turncoat "
#define LINES_MAX 1000 /* that a login may print before the script runs */

const struct tc_way_class *tc_way_of(enum tc_way way)
{
    if (!tc_way_is_remote(way))
        return NULL;
    return way == TC_WAY_SSH ? &tc_way_ssh : way == TC_WAY_KUBERNETES ? &tc_way_kubernetes : &tc_way_engine;
}

int tc_locations_add(struct tc_locations *locations, const struct tc_location *location, struct tc_error *err)
{
    if (locations->count == TC_LOCATIONS_MAX)
        return tc_error_set(err, TC_ELIMIT, "expected at most %d hosts, containers or pods", TC_LOCATIONS_MAX);
    locations->list[locations->count++] = *location;
    return 0;
}

int tc_way_advise(const struct tc_way_class *way, struct tc_error *err)
{
    const size_t len = strlen(err->text);
    if (err->code == TC_EPERMISSION)
        (void)snprintf(err->text + len, sizeof err->text - len, ". %s", way->rights);
    return err->code;
}

int tc_way_status(long long code)
{
    if (code < 0 || code > UINT8_MAX)
        return TC_STATUS_UNKNOWN;
    return code > TC_STATUS_SIGNALLED && code < TC_STATUS_SIGNALLED + 32 ? (int)(TC_STATUS_SIGNALLED - code)
                                                                         : (int)code;
}

/* `head` may read more than it prints, so nothing else is sent until the relay has answered. */
int tc_way_upload(const struct tc_words *words, struct tc_tool *tool, struct tc_error *err)
{
    char line[128] = "";
    struct tc_slice program = {0};
    int status = tc_tool_start(words, NULL, tool, err);
    for (int lines = 0; status == 0 && strncmp(line, GREETING, strlen(GREETING)) != 0; lines++)
        if (lines == LINES_MAX || !tc_tool_read_line(tool, line, sizeof line))
            return tc_tool_fail(tool, err);
    if (status == 0)
        status = tc_relay_program(line + strlen(GREETING), &program, err);
    if (status < 0) {
        (void)tc_tool_end(tool, 0);
        return status;
    }
    const int len = snprintf(line, sizeof line, "%zu\n", program.len);
    if (tc_tool_write(tool, (struct tc_slice){(const uint8_t *)line, (size_t)len}) && tc_tool_write(tool, program))
        return 0;
    return tc_tool_fail(tool, err);
}

/* A user's configuration is for interactive logins. These options override what would replace the command, take its
 * input or output, open ports, let the user's own sessions depend on this one, or hide errors. */
static const char *const ssh_options[] = {
    "BatchMode=yes",
    "ConnectTimeout=20",
    "ServerAliveInterval=5",
    "RemoteCommand=none",
    "SessionType=default",
    "StdinNull=no",
    "ForkAfterAuthentication=no",
    "PermitLocalCommand=no",
    "ClearAllForwardings=yes",
    "ControlMaster=no",
    "LogLevel=ERROR",
};

static int start_over_ssh(const struct tc_location *location, const struct tc_instance *instance, struct tc_tool *tool,
                          struct tc_error *err)
{
    struct tc_words words = {0};
    TC_WORDS_ADD(&words, "ssh", "-T");
    for (size_t i = 0; i < sizeof ssh_options / sizeof *ssh_options; i++)
        TC_WORDS_ADD(&words, "-o", ssh_options[i]);
    if (location->number[0])
        TC_WORDS_ADD(&words, "-p", location->number);
    TC_WORDS_ADD(&words, "--", location->name, "sh -c '" TC_WAY_SCRIPT "'");
    return tc_way_upload(&words, tool, err);
}

const struct tc_way_class tc_way_ssh = {
    .rights = "turncoat needs a login by key or agent, either as root or as a user who may run sudo without a password",
    .touches = "ssh starts a relay there as root, from a temporary file that is deleted at once",
    .start_relay = start_over_ssh,
};
