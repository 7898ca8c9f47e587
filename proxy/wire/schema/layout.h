/* A codec for encodings that write the fields of a struct one after the other and nothing else: Borsh, bincode, BCS,
 * SCALE, packed structs; and for RLP. The types are read from Rust source, as it stands in the program under test:
 *
 *     pub struct Vote { pub view: ViewNumber, pub block: [u8; 32], pub signature: Option<Vec<u8>> }
 *     struct ViewNumber(u64);
 *     enum Message { Vote(Vote), Sync { from: u64, to: u64 }, Stop }
 *
 *   Rust                                   field
 *   u8 … u64, usize, i8 … i64, isize       uint32, uint64, int32, int64; Compact<…> too
 *   bool, String                           bool, string
 *   u128, i128                             bytes: 16, the lowest first unless numbers are big-endian
 *   f32, f64                               float, double, which scripts cannot read
 *   [u8; N], Vec<u8>, [u8], Bytes          bytes
 *   struct, tuple                          message; the fields of tuples are _0, _1, …
 *   [T; N], Vec<T>, sets                   repeated; of maps, messages with the fields key and value
 *   Option<T>                              a field that may be absent
 *   Box, Arc, Rc, Cow, &, a struct (T)     as T, and so are the names that `type` declares
 *   enum without data                      enum
 *   enum with data                         message with one field present: the variant's, or `true` if it has no data
 *
 * A list in a list, an Option in a list, and what else protobuf has no field for becomes a message with a field
 * `value`. Nested types are named after what they stand in: "Message::Sync", "QC::votes"; others "module::Vote",
 * "Signed<Vote>".
 *
 * Whole files can be given: other items are skipped. What may change the bytes and is not understood is "missing", as
 * a type that is not declared is. 'turncoat help layout' lists the known types and attributes. */
#ifndef TC_LAYOUT_H
#define TC_LAYOUT_H

#include "codec.h"

/* How a length or a tag is written: TC_LAYOUT_NONE, a number of bytes (1, 2, 4, 8), or one of the others. */
enum tc_layout_number {
    TC_LAYOUT_NONE = 0,       /* not at all: a list takes the rest of the message */
    TC_LAYOUT_ULEB128 = 0x10, /* 7 bits a byte, the lowest first; at most 32 bits */
    TC_LAYOUT_COMPACT,        /* SCALE: the lowest two bits say how long it is */
    TC_LAYOUT_VARINT          /* bincode: one byte up to 250, else 251 to 253 and 2, 4 or 8 bytes */
};

struct tc_layout_encoding {
    const char *name;
    const char *attribute;         /* whose attributes count: #[borsh(…)], #[serde(…)], #[codec(…)]; "": none */
    const char *writers, *readers; /* its traits, with spaces between them */
    uint8_t length;                /* of lists, strings and maps: enum tc_layout_number */
    uint8_t tag;                   /* of enums */
    uint8_t option;                /* in front of an Option: 0 or 1 */
    uint8_t size;                  /* bytes of usize and isize */
    bool big_endian;               /* numbers of a fixed size */
    bool varint;                   /* all integers of more than one byte are TC_LAYOUT_VARINT, signed ones zigzag */
    bool is_by_value;              /* the tag of a variant is its declared number ("= 5"), not its position */
    bool is_rlp;                   /* values are items of RLP, with the types that layout_rlp.c lists */
    bool counts_places; /* without such a number, the tag is the place among the variants that are not skipped */
};

/* The encoding with this name; NULL: none. All names are in tc_layout_encodings, for messages. */
const struct tc_layout_encoding *tc_layout_encoding(const char *name);
extern const char tc_layout_encodings[];

/* Reads types. `name`: of the source, for errors. `encoding` must outlive the schema; `text` need not. TC_EUSAGE: the
 * text cannot be read; TC_ELIMIT: it declares too much. Free the schema with the codec's free. */
int tc_layout_load(const struct tc_layout_encoding *encoding, const char *name, struct tc_slice text,
                   struct tc_schema **out, struct tc_error *err);

struct tc_layout_source {
    const char *name; /* for errors; without ".rs" it is the name of the module */
    struct tc_slice text;
    bool overrides; /* its declarations take the place of those in other sources */
};

struct tc_layout_input {
    const struct tc_layout_source *sources;
    size_t source_count;
    const char *const *features; /* of Cargo, which are on; NULL: not known */
    size_t feature_count;
};

/* The same for several sources, which may use each other's types. */
int tc_layout_load_all(const struct tc_layout_encoding *encoding, const struct tc_layout_input *input,
                       struct tc_schema **out, struct tc_error *err);

/* The index-th struct or enum, as a `const ProtobufCMessageDescriptor *` that the schema owns; NULL: no more. */
const void *tc_layout_type(const struct tc_schema *schema, size_t index);

/* What is missing if no message of `type` can be decoded, or none of those that stand in a message of the type `outer`.
 * NULL: some can, or there are none in it. */
const char *tc_layout_obstacle(const struct tc_schema *schema, const void *outer, const void *type);

/* The first type that `type` needs and that is not known, perhaps with the reason in brackets; NULL: none is missing.
 * Messages without a value of it are decoded; others are TC_EUNSUPPORTED. */
const char *tc_layout_missing(const struct tc_schema *schema, const void *type);

/* decode: what decodes is encoded to the same bytes, because numbers that are longer than needed, and tags that no
 * variant has, are malformed. So are more than TC_FIELDS_DEPTH_MADE_MAX messages around one.
 *
 * encode: `original` is not read. TC_EUSAGE: a number or a length does not fit, a message is missing. */
extern const struct tc_codec_class tc_layout_codec;

#endif
