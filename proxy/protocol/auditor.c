#include "auditor.h"

const char *tc_audit_ask(const struct tc_protocol *protocol, enum tc_audit_question question,
                         char text[static TC_AUDIT_TEXT_SIZE])
{
    return protocol->auditor ? protocol->auditor->ask(protocol, question, text) : NULL;
}

struct tc_audit_failures tc_audit_get_failures(const struct tc_protocol *protocol)
{
    return protocol->auditor ? protocol->auditor->failures(protocol) : (struct tc_audit_failures){0};
}

const char *tc_audit_find_mark(const struct tc_protocol *protocol, uint32_t roles, const char *rule)
{
    return protocol->auditor ? protocol->auditor->find_mark(protocol, roles, rule) : NULL;
}

bool tc_protocol_find_unread(const struct tc_protocol *protocol, const struct tc_message *m, struct tc_unread *out)
{
    if (m->decoded && !protocol->has_unknown_messages)
        return false;
    *out = (struct tc_unread){.type = "undecoded", .weight = TC_UNREAD_UNKNOWN, .bytes = m->frame.len};
    return protocol->find_unread ? protocol->find_unread(protocol, m, out) : !m->decoded;
}
