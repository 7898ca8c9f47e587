/* Packets that show a dial which a laboratory made fail, and similar ones that do not. */
#include "proxy/nodes/lab/dials.h"

#include <linux/if_ether.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ZEROS             "\0\0\0\0"
#define IP(protocol)      "\x45\0\0\0" ZEROS "\x40" protocol "\0\0\x0a\0\0\x02\x0a\0\0\x01" /* 10.0.0.2 to 10.0.0.1 */
#define QUESTION          IP("\x11") "\x99\x99\0\x35" ZEROS ZEROS ZEROS ZEROS "\x02v1\x03net\0"
#define RESET(number)     IP("\x06") "\x1b\x58\x99\x99" number ZEROS "\x50\x14\0\0" ZEROS
#define DATAGRAM(port)    IP("\x11") "\x99\x99" port ZEROS
#define UNREACHABLE(port) IP("\x01") "\x03\x03\0\0" ZEROS DATAGRAM(port)
#define PACKET(text)      text, sizeof(text) - 1

static void test_only_failed_dials_are_found(void **state)
{
    static const struct {
        const char *packet;
        size_t len;
        uint16_t type;
        bool is_sent;
        const char *dialled; /* NULL: nothing */
    } cases[] = {
        {PACKET(QUESTION "\0\x01\0\x01"), ETH_P_IP, true, "v1.net"},
        {PACKET(QUESTION "\0\x0c\0\x01"), ETH_P_IP, true, NULL}, /* for the name of an address */
        {PACKET(RESET(ZEROS)), ETH_P_IP, false, "10.0.0.2:7000"},
        {PACKET(RESET(ZEROS)), ETH_P_IP, true, NULL},         /* the replica itself refuses */
        {PACKET(RESET("\0\0\0\x01")), ETH_P_IP, false, NULL}, /* a connection is cut */
        {PACKET(DATAGRAM("\x1b\x58")), ETH_P_IP, true, NULL},
        {PACKET(UNREACHABLE("\x1b\x58")), ETH_P_IP, false, "10.0.0.1:7000"},
        {PACKET(UNREACHABLE("\x1b\x58")), ETH_P_IP, true, NULL}, /* the replica itself has no such socket */
        {PACKET(UNREACHABLE("\0\x35")), ETH_P_IP, false, NULL},  /* the question has named it */
        {PACKET("\0\x01\x08\0\x06\x04\0\x01" ZEROS ZEROS ZEROS ZEROS "\x0a\0\0\x09"), ETH_P_ARP, true, "10.0.0.9:0"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[TC_ENDPOINT_TEXT_MAX];
        struct tc_lab_dial dial;
        bool found = false;
        for (size_t len = 1; len <= cases[i].len; len++) { /* a sanitizer reports a read past a truncated copy */
            uint8_t *copy = malloc(len);
            assert_non_null(copy);
            memcpy(copy, cases[i].packet, len);
            (void)tc_dials_parse((struct tc_slice){copy, len}, ETH_P_IPV6, cases[i].is_sent, &dial);
            found = tc_dials_parse((struct tc_slice){copy, len}, cases[i].type, cases[i].is_sent, &dial);
            free(copy);
        }
        assert_int_equal(found, cases[i].dialled != NULL);
        if (found)
            assert_string_equal(dial.kind == TC_DIAL_NAME ? dial.name : tc_endpoint_text(&dial.address, text),
                                cases[i].dialled);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_failed_dials_are_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
