/* pcap files are read by libpcap, pcapng files by blocks.c, because libpcap does not support several interfaces. */
#include "packets.h"

#include "link.h"
#include "unpack.h"

#include <pcap.h>
#include <stdlib.h>

#define PCAPNG       0x0a                 /* first byte of a pcapng file; no pcap file begins with it */
#define UNPACKED_MAX (UINT64_C(16) << 30) /* bytes */

struct tc_capture_packets {
    const char *name;
    FILE *file;
    struct tc_capture_blocks *blocks; /* pcapng */
    pcap_t *pcap;                     /* pcap; owns the file */
    const char *packing, *damage;     /* error in the gzip data, in the capture; NULL: none */
    bool begun;
};

static int report_malformed(const struct tc_capture_packets *p, const char *why, struct tc_error *err)
{
    return tc_error_set(err, TC_EMALFORMED, "%s: expected a pcap or pcapng capture, or one packed with gzip: %s",
                        p->name, p->packing ? p->packing : why);
}

static int open_capture(struct tc_capture_packets *p, FILE *file, struct tc_error *err)
{
    char reason[PCAP_ERRBUF_SIZE];
    p->file = tc_capture_unpack(file, UNPACKED_MAX, &p->packing);
    const int first = p->file ? ungetc(getc(p->file), p->file) : EOF;
    if (first == PCAPNG)
        p->blocks = tc_capture_blocks_new(p->file);
    if (!p->file || (first == PCAPNG && !p->blocks))
        return tc_error_set(err, TC_EMEMORY, "no memory to read %s", p->name);
    if (!p->blocks)
        p->pcap = pcap_fopen_offline_with_tstamp_precision(p->file, PCAP_TSTAMP_PRECISION_NANO, reason);
    return p->blocks || p->pcap ? 0 : report_malformed(p, reason, err);
}

int tc_capture_packets_open(FILE *file, const char *name, struct tc_capture_packets **out, struct tc_error *err)
{
    struct tc_capture_packets *p = *out = calloc(1, sizeof *p);
    if (!p) {
        fclose(file);
        return tc_error_set(err, TC_EMEMORY, "no memory to read %s", name);
    }
    p->name = name;
    const int result = open_capture(p, file, err);
    if (result < 0) {
        tc_capture_packets_close(p);
        *out = NULL;
    }
    return result;
}

void tc_capture_packets_close(struct tc_capture_packets *p)
{
    if (!p)
        return;
    tc_capture_blocks_free(p->blocks);
    if (p->pcap)
        pcap_close(p->pcap);
    else if (p->file)
        fclose(p->file);
    free(p);
}

/* Same results as tc_capture_blocks_next. */
static int read_pcap_packet(struct tc_capture_packets *p, struct tc_capture_raw *out)
{
    struct pcap_pkthdr *header;
    const u_char *bytes;
    const int status = pcap_next_ex(p->pcap, &header, &bytes);
    if (status == PCAP_ERROR)
        p->damage = pcap_geterr(p->pcap);
    if (status != 1)
        return 0;
    const uint64_t wall_ns = (uint64_t)header->ts.tv_sec * 1000000000u + (uint64_t)header->ts.tv_usec;
    *out = (struct tc_capture_raw){pcap_datalink(p->pcap), wall_ns, {bytes, header->caplen}};
    return 1;
}

int tc_capture_packets_next(struct tc_capture_packets *p, struct tc_capture_raw *out, struct tc_error *err)
{
    const int status = p->blocks ? tc_capture_blocks_next(p->blocks, out, &p->damage) : read_pcap_packet(p, out);
    const char *damage = tc_capture_packets_damage(p);
    if (status != 1)
        return damage && !p->begun && !p->pcap ? report_malformed(p, damage, err)
                                               : 0; /* a pcap file's header was read already */
    p->begun = true;
    if (tc_capture_link_known(out->link_type))
        return 1;
    const char *link = pcap_datalink_val_to_name(out->link_type);
    return tc_error_set(
        err, TC_EMALFORMED,
        "%s: link type %s is not read; capture on an interface with Ethernet, Linux cooked, loopback or raw IP "
        "packets",
        p->name, link ? link : "unknown to libpcap");
}

const char *tc_capture_packets_damage(const struct tc_capture_packets *p)
{
    return p->packing ? p->packing : p->damage;
}
