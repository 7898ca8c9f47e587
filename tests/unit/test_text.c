/* The protocols' terms for their views and sequence numbers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "oracles/facts/text.h"
#include "proxy/protocol/protocol.h"

static char buffer[256];

static const char *in_words(const char *protocol, const char *text)
{
    struct tc_text t = tc_text_begin(buffer, sizeof buffer);
    tc_text_words(&t, tc_protocol_find(protocol), text);
    return buffer;
}

static const char *place(const char *protocol, const uint64_t *view, const uint64_t *sequence)
{
    struct tc_text t = tc_text_begin(buffer, sizeof buffer);
    tc_text_place(&t, tc_protocol_find(protocol), view, sequence);
    return buffer;
}

static void places_have_the_protocols_terms(void **state)
{
    const uint64_t view = 1, sequence = 1913;
    assert_string_equal(place("pbft", &view, &sequence), "view 1, sequence 1,913");
    assert_string_equal(place("none of ours", &view, &sequence), "view 1, sequence 1,913");
    assert_string_equal(place("pbft", &view, NULL), "view 1");
    assert_string_equal(place("pbft", NULL, &sequence), "sequence 1,913");
    assert_string_equal(place("cometbft", &view, &sequence), "height 1913, round 1");
    assert_string_equal(place("cometbft", &view, NULL), "round 1");
    assert_string_equal(place("cometbft", NULL, &sequence), "height 1913");
    assert_string_equal(place("cometbft", NULL, NULL), "");
}

static void texts_use_the_protocols_terms(void **state)
{
    assert_string_equal(in_words("pbft", "Sequence numbers and views"), "Sequence numbers and views");
    assert_string_equal(in_words("cometbft", " sequence numbers compared"), " heights compared");
    assert_string_equal(in_words("cometbft", "no sequence number was executed"), "no height was executed");
    assert_string_equal(in_words("cometbft", "Sequence numbers, a view's view timer"),
                        "Heights, a round's round timer");
    assert_string_equal(in_words("cometbft", "View changes; one view change"), "Failed rounds; one failed round");
    assert_string_equal(in_words("cometbft", "review what is viewed, sequences"), "review what is viewed, heights");
    assert_string_equal(in_words("cometbft", "§ 3 → “view”"), "§ 3 → “round”");
    assert_string_equal(in_words("cometbft", ""), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(places_have_the_protocols_terms),
        cmocka_unit_test(texts_use_the_protocols_terms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
