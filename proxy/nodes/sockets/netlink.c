#include "netlink.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#define REPLY_WORDS 8192 /* the kernel sends at most 32 KiB at once */

static void *get_place(struct tc_nl_request *request, size_t offset)
{
    return &request->words[offset / 4];
}

static void append_bytes(struct tc_nl_request *request, const void *data, size_t size)
{
    assert(request->len + NLMSG_ALIGN(size) <= sizeof request->words);
    if (size > 0)
        memcpy(get_place(request, request->len), data, size);
    request->len += NLMSG_ALIGN(size);
    struct nlmsghdr *message = get_place(request, request->last);
    message->nlmsg_len = (uint32_t)(request->len - request->last);
}

void tc_nl_begin(struct tc_nl_request *request, uint16_t type, uint16_t flags, const void *head, size_t size)
{
    const struct nlmsghdr message = {.nlmsg_type = type, .nlmsg_flags = NLM_F_REQUEST | flags};
    request->last = request->len;
    append_bytes(request, &message, sizeof message);
    append_bytes(request, head, size);
}

void tc_nl_put(struct tc_nl_request *request, uint16_t type, const void *data, size_t size)
{
    const struct nlattr attribute = {.nla_len = (uint16_t)(sizeof attribute + size), .nla_type = type};
    append_bytes(request, &attribute, sizeof attribute);
    append_bytes(request, data, size);
}

void tc_nl_put_number(struct tc_nl_request *request, uint16_t type, uint32_t number)
{
    const uint32_t ordered = htonl(number);
    tc_nl_put(request, type, &ordered, sizeof ordered);
}

void tc_nl_put_text(struct tc_nl_request *request, uint16_t type, const char *text)
{
    tc_nl_put(request, type, text, strlen(text) + 1);
}

size_t tc_nl_nest(struct tc_nl_request *request, uint16_t type)
{
    const size_t nest = request->len;
    tc_nl_put(request, type | NLA_F_NESTED, NULL, 0);
    return nest;
}

void tc_nl_end(struct tc_nl_request *request, size_t nest)
{
    struct nlattr *attribute = get_place(request, nest);
    attribute->nla_len = (uint16_t)(request->len - nest);
}

int tc_nl_ask(int fd, const struct tc_nl_request *request, void (*take)(void *self, const struct nlmsghdr *message),
              void *self)
{
    uint32_t reply[REPLY_WORDS];
    int reason = 0;
    if (send(fd, request->words, request->len, 0) < 0)
        return errno;
    for (ssize_t size; (size = recv(fd, reply, sizeof reply, MSG_DONTWAIT)) > 0;)
        for (struct nlmsghdr *h = (struct nlmsghdr *)reply; NLMSG_OK(h, size); h = NLMSG_NEXT(h, size)) {
            const bool is_result = h->nlmsg_type == NLMSG_DONE || h->nlmsg_type == NLMSG_ERROR;
            if (is_result && reason == 0)
                reason = -*(const int *)NLMSG_DATA(h);
            if (h->nlmsg_type == NLMSG_DONE)
                return reason;
            if (!is_result && take)
                take(self, h);
        }
    return reason;
}
