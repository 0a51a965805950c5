/** Google's and Confluent's .proto files, which a schema can import without registering a reference. */

import type { DescFile } from "@bufbuild/protobuf";
import * as wellKnown from "@bufbuild/protobuf/wkt";

import { GOOGLE_TYPES } from "./google_types.ts";

const NAMES = "any api descriptor duration empty field_mask source_context struct timestamp type wrappers";

/** The descriptors of Google's well-known types, keyed by import path. */
export const builtInFiles: ReadonlyMap<string, DescFile> = new Map(
  NAMES.split(" ").map((name) => [
    `google/protobuf/${name}.proto`,
    wellKnown[`file_google_protobuf_${name}` as "file_google_protobuf_any"],
  ]),
);

const DECIMAL = `syntax = "proto3";
package confluent.type;
message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }`;

/** The .proto texts of Google's common types and of Confluent's types, keyed by import path. */
export const builtInTexts: ReadonlyMap<string, string> = new Map([
  ...Object.entries(GOOGLE_TYPES).map(([name, types]) =>
    [`google/type/${name}.proto`, `syntax = "proto3"; package google.type; ${types}`] as const
  ),
  [
    "confluent/meta.proto",
    `syntax = "proto3";
package confluent;
import "google/protobuf/descriptor.proto";
message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
extend google.protobuf.FileOptions { Meta file_meta = 1088; }
extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }`,
  ],
  ["confluent/type/decimal.proto", DECIMAL],
  // An alternative import path for decimal.proto, which older clients use.
  ["confluent/types/decimal.proto", `syntax = "proto3"; import public "confluent/type/decimal.proto";`],
  [
    "confluent/type/variant.proto",
    `syntax = "proto3"; package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }`,
  ],
]);
