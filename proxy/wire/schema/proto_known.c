/* Google's own message types, which most projects import and few have as files. The numbers and names are those of
 * protobuf.dev/reference/protobuf/google.protobuf; Status is that of gRPC. */
#include "proto_parts.h"

#include <string.h>

#define HEAD "syntax = 'proto3'; package google.protobuf;"

static const struct {
    const char *path, *text;
} files[] = {
    {"google/protobuf/timestamp.proto", HEAD "message Timestamp { int64 seconds = 1; int32 nanos = 2; }"},
    {"google/protobuf/duration.proto", HEAD "message Duration { int64 seconds = 1; int32 nanos = 2; }"},
    {"google/protobuf/any.proto", HEAD "message Any { string type_url = 1; bytes value = 2; }"},
    {"google/protobuf/empty.proto", HEAD "message Empty {}"},
    {"google/protobuf/field_mask.proto", HEAD "message FieldMask { repeated string paths = 1; }"},
    {"google/protobuf/wrappers.proto", HEAD "message DoubleValue { double value = 1; }"
                                            "message FloatValue { float value = 1; }"
                                            "message Int64Value { int64 value = 1; }"
                                            "message UInt64Value { uint64 value = 1; }"
                                            "message Int32Value { int32 value = 1; }"
                                            "message UInt32Value { uint32 value = 1; }"
                                            "message BoolValue { bool value = 1; }"
                                            "message StringValue { string value = 1; }"
                                            "message BytesValue { bytes value = 1; }"},
    {"google/protobuf/struct.proto",
     HEAD "message Struct { map<string, Value> fields = 1; }"
          "message Value { oneof kind { NullValue null_value = 1; double number_value = 2; string string_value = 3;"
          "  bool bool_value = 4; Struct struct_value = 5; ListValue list_value = 6; } }"
          "enum NullValue { NULL_VALUE = 0; }"
          "message ListValue { repeated Value values = 1; }"},
    {"google/rpc/status.proto",
     "syntax = 'proto3'; package google.rpc; import 'google/protobuf/any.proto';"
     "message Status { int32 code = 1; string message = 2; repeated google.protobuf.Any details = 3; }"},
};

struct tc_slice tc_proto_known(const char *path)
{
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        if (strcmp(path, files[i].path) == 0)
            return (struct tc_slice){(const uint8_t *)files[i].text, strlen(files[i].text)};
    return (struct tc_slice){NULL, 0};
}
