#include "unread.h"

#include "reports/json.h"

static json_t *make_counts(struct tc_unread_count sum)
{
    json_t *o = json_object();
    tc_json_set(o, "messages", tc_json_count(sum.messages));
    tc_json_set(o, "bytes", tc_json_count(sum.bytes));
    return o;
}

static json_t *make_kind(const struct tc_unread_kind *kind)
{
    static const char *const weights[TC_UNREAD_WEIGHTS] = {
        [TC_UNREAD_HARMLESS] = "no", [TC_UNREAD_UNKNOWN] = "maybe", [TC_UNREAD_VITAL] = "yes"};
    json_t *o = make_counts(kind->sum), *links = json_array();
    for (uint32_t i = 0; i < kind->link_count; i++) {
        json_t *link = make_counts(kind->links[i].sum);
        tc_json_set(link, "from", tc_json_count(kind->links[i].from));
        tc_json_set(link, "to", tc_json_count(kind->links[i].to));
        json_array_append_new(links, link);
    }
    tc_json_set(o, "channel", tc_json_text(kind->what.channel));
    tc_json_set(o, "type", tc_json_text(kind->what.type));
    tc_json_set(o, "holds_votes", tc_json_text(weights[kind->what.weight]));
    tc_json_set(o, "by_link", links);
    return o;
}

json_t *tc_unread_json(const struct tc_unread_account *account)
{
    json_t *o = make_counts(account->sum), *kinds = json_array();
    for (uint32_t i = 0; i < account->kind_count; i++)
        json_array_append_new(kinds, make_kind(&account->kinds[i]));
    tc_json_set(o, "kinds", kinds);
    return o;
}
