#include "location.h"

#include <stdio.h>
#include <string.h>

#define DIGITS     "0123456789"
#define NAME_BYTES DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-"

static const struct {
    const char *prefix, *form;
} ways[TC_WAY_COUNT] = {
    [TC_WAY_NONE] = {"", "here, elsewhere, or a URL with ssh, docker, podman, compose or kubernetes"},
    [TC_WAY_HERE] = {"here", "here"},
    [TC_WAY_ELSEWHERE] = {"elsewhere", "elsewhere"},
    [TC_WAY_SSH] = {"ssh://", "ssh://[USER@]HOST[:PORT]"},
    [TC_WAY_DOCKER] = {"docker://", "docker://[CONTEXT/]CONTAINER"},
    [TC_WAY_PODMAN] = {"podman://", "podman://[CONNECTION/]CONTAINER"},
    [TC_WAY_COMPOSE] = {"compose://", "compose://PROJECT/SERVICE[/NUMBER]"},
    [TC_WAY_KUBERNETES] = {"kubernetes://", "kubernetes://CONTEXT/NAMESPACE/KIND/NAME[?container=NAME&image=NAME], "
                                            "where the KIND of one replica is pod"},
};

enum tc_way tc_location_way(const char *text)
{
    enum tc_way way = TC_WAY_COUNT - 1;
    while (strncmp(text, ways[way].prefix, strlen(ways[way].prefix)) != 0)
        way--;
    return way;
}

static bool copy_part(const char *text, const char *allowed, char part[static TC_LOCATION_PART_MAX])
{
    const size_t len = strlen(text);
    if (len == 0 || len >= TC_LOCATION_PART_MAX || text[0] == '-' || strspn(text, allowed) != len)
        return false;
    memcpy(part, text, len + 1);
    return true;
}

/* Cuts off what follows the last `separator`. False: there is none, or the part is wrong. */
static bool take_last(char *rest, char separator, const char *allowed, char part[static TC_LOCATION_PART_MAX])
{
    char *at = strrchr(rest, separator);
    if (!at)
        return false;
    *at = '\0';
    return copy_part(at + 1, allowed, part);
}

/* An IPv6 address stands in brackets, which ssh does not want. */
static bool parse_host(char *rest, struct tc_location *location)
{
    const char *bracket = strchr(rest, ']');
    if (strchr(bracket ? bracket : rest, ':') && !take_last(rest, ':', DIGITS, location->number))
        return false;
    char *kept = rest;
    for (const char *at = rest; *at; at++)
        if (*at != '[' && *at != ']')
            *kept++ = *at;
    *kept = '\0';
    return !strstr(rest, "@-") && copy_part(rest, NAME_BYTES "@:", location->name);
}

static bool parse_container(char *rest, struct tc_location *location)
{
    if (!strchr(rest, '/'))
        return copy_part(rest, NAME_BYTES, location->name);
    return take_last(rest, '/', NAME_BYTES, location->name) && copy_part(rest, NAME_BYTES, location->context);
}

static bool parse_service(char *rest, bool is_group, struct tc_location *location)
{
    if (strchr(rest, '/') != strrchr(rest, '/') && !take_last(rest, '/', DIGITS, location->number))
        return false;
    if ((!is_group || strchr(rest, '/')) && !take_last(rest, '/', NAME_BYTES, location->name))
        return false;
    return copy_part(rest, NAME_BYTES, location->group);
}

static bool parse_option(const char *option, struct tc_location *location)
{
    if (strncmp(option, "container=", strlen("container=")) == 0)
        return copy_part(strchr(option, '=') + 1, NAME_BYTES, location->container);
    return strncmp(option, "image=", strlen("image=")) == 0 &&
           copy_part(strchr(option, '=') + 1, NAME_BYTES "/:@", location->image);
}

/* It is read from the right, because the name of a context may contain slashes. */
static bool parse_object(char *rest, bool is_group, struct tc_location *location)
{
    char *options = strchr(rest, '?');
    for (char *last; options && *options;) {
        last = strrchr(options, '&');
        last = last ? last : options;
        if (!parse_option(last + 1, location))
            return false;
        *last = '\0';
    }
    return take_last(rest, '/', NAME_BYTES "*", location->name) && take_last(rest, '/', NAME_BYTES, location->kind) &&
           take_last(rest, '/', NAME_BYTES, location->group) && copy_part(rest, NAME_BYTES "/:@+", location->context) &&
           (is_group || strcmp(location->kind, "pod") == 0);
}

static bool parse_rest(char *rest, bool is_group, struct tc_location *location)
{
    switch (location->way) {
    case TC_WAY_SSH:
        return parse_host(rest, location);
    case TC_WAY_DOCKER:
    case TC_WAY_PODMAN:
        return parse_container(rest, location);
    case TC_WAY_COMPOSE:
        return parse_service(rest, is_group, location);
    case TC_WAY_KUBERNETES:
        return parse_object(rest, is_group, location);
    default:
        return !rest[0];
    }
}

int tc_location_parse(const char *text, bool is_group, struct tc_location *location, struct tc_error *err)
{
    char rest[TC_PATH_MAX];
    *location = (struct tc_location){.way = tc_location_way(text)};
    (void)snprintf(rest, sizeof rest, "%s", text + strlen(ways[location->way].prefix));
    if (strlen(text) < TC_PATH_MAX && parse_rest(rest, is_group, location))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "expected %s, found \"%.200s\"", ways[location->way].form, text);
}

static void add_part(char text[static TC_PATH_MAX], const char *before, const char *part, const char *after)
{
    const size_t len = strlen(text);
    if (part[0])
        (void)snprintf(text + len, TC_PATH_MAX - len, "%s%s%s", before, part, after);
}

const char *tc_location_text(const struct tc_location *location, char text[static TC_PATH_MAX])
{
    const size_t user_len = strchr(location->name, '@') ? strcspn(location->name, "@") + 1 : 0;
    const bool has_colons = strchr(location->name, ':') != NULL;
    (void)snprintf(text, TC_PATH_MAX, "%s", ways[location->way].prefix);
    add_part(text, "", location->context, "/");
    add_part(text, "", location->group, location->name[0] ? "/" : "");
    add_part(text, "", location->kind, "/");
    (void)snprintf(text + strlen(text), TC_PATH_MAX - strlen(text), "%.*s", (int)user_len, location->name);
    add_part(text, has_colons ? "[" : "", location->name + user_len, has_colons ? "]" : "");
    add_part(text, location->way == TC_WAY_SSH ? ":" : "/", location->number, "");
    add_part(text, "?container=", location->container, "");
    add_part(text, location->container[0] ? "&image=" : "?image=", location->image, "");
    return text;
}
