/**
 * Prints the typed values of Protobuf in its JSON mapping. The library's `toJson` rejects a whole message if one field
 * has no JSON form, so it prints only the well-known types and messages with extensions.
 */

import {
  create,
  type DescEnum,
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType as Scalar,
  toJson,
} from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";
import { memoized } from "../../core/collections/maps.ts";
import { messageOf } from "../../core/errors.ts";
import { bytesFrom } from "../encoding.ts";
import { type JsonOutput, Label } from "../json_output.ts";
import { typedEncoders } from "./encode.ts";
import { jsonFormOf, packedType } from "./json_input.ts";
import { remarkUnknown, type TypedMessage, TypedReader, UNKNOWN, zeroOf } from "./typed_reader.ts";
import { type Field, layoutOfMessage } from "./wire.ts";

const VALID = { isBreach: false };

const labeledFields = memoized((type: DescMessage) =>
  layoutOfMessage(type).fields.map((field) => ({ field, label: new Label(field.jsonName) }))
);
const jsonNames = memoized(({ values }: DescEnum) => new Map(values.map((one) => [one.name, one.jsonName])));

/** `types` has the types that an `Any` may contain, and the extensions. */
export function printMessage(
  type: DescMessage,
  value: TypedMessage,
  types: Registry,
  output: JsonOutput,
): void {
  const form = jsonFormOf(type);
  const unknown = value[UNKNOWN] as Uint8Array | undefined;
  const isExtended = unknown !== undefined && type.proto.extensionRange.length > 0;
  if (isExtended) output.lose("number", "the 64-bit integers of a message with extensions are read as text");
  if ((form === "text" || form === "json" || isExtended) && printByLibrary(type, value, types, output)) {
    return;
  }
  if (unknown !== undefined) remarkUnknown(unknown, output);
  if (form === "any") return printAny(value, types, output);
  const fields = labeledFields(type);
  if (form === "wrapper") {
    return printValue(fields[0]!.field, value["value"] ?? zeroOf(fields[0]!.field), types, output);
  }
  const start = output.position;
  for (const { field, label } of fields) {
    const isSet = Object.hasOwn(value, field.name);
    if (!isSet && (field.presence !== Presence.IMPLICIT || output.purpose === "check")) continue;
    output.label(label);
    output.enter(label.name);
    printField(field, isSet ? value[field.name] : zeroOf(field), types, output);
    output.path.leave();
  }
  output.enclose(start, "{}");
}

function printField(field: Field, value: unknown, types: Registry, output: JsonOutput): void {
  if (field.entry === null && field.fieldKind !== "list") return printValue(field, value, types, output);
  const printItem = (item: unknown) => printValue(field.entry?.fields[1] ?? field, item, types, output);
  if (field.entry === null) output.array(value as unknown[], printItem);
  else output.object(value as Map<unknown, unknown>, printItem);
}

function printValue(field: Field, value: unknown, types: Registry, output: JsonOutput): void {
  if (field.scalar === undefined) printMessage(field.message!, value as TypedMessage, types, output);
  else if (field.enum?.typeName === "google.protobuf.NullValue") output.json("null");
  else if (typeof value === "string") output.string(field.enum ? jsonNames(field.enum).get(value)! : value);
  else if (typeof value === "number") output.float(value);
  else if (field.scalar === Scalar.BYTES) output.json(`"${(value as Uint8Array).toBase64()}"`);
  else output.json(typeof value === "bigint" && output.purpose !== "value" ? `"${value}"` : `${value}`);
}

/** The content of an `Any` is printed as base64 if the schema lacks its type. */
function printAny(any: TypedMessage, types: Registry, output: JsonOutput): void {
  const { type_url: url = "", value: bytes = new Uint8Array(0) } = any as {
    type_url?: string;
    value?: Uint8Array;
  };
  if (url === "" && bytes.length === 0) return output.json("{}");
  const type = packedType(url, types);
  output.json('{"@type":');
  output.string(url);
  if (type === undefined) {
    output.remark(
      `the schema does not import the type "${url.slice(0, 200)}", so its value is shown as base64`,
      VALID,
    );
    return output.json(`,"value":"${bytes.toBase64()}"}`);
  }
  const isNested = jsonFormOf(type) !== "fields";
  if (isNested) output.json(',"value":');
  const start = output.position;
  output.enter("value");
  printMessage(
    type,
    new TypedReader(bytes, output).message(type, [{ from: 0, to: bytes.length }]),
    types,
    output,
  );
  output.path.leave();
  // The fields of an ordinary message belong in the same object as "@type", so its opening brace becomes a comma.
  if (!isNested && output.position > start + 2) return void (output.buffer[start] = 0x2c);
  if (!isNested) output.position = start;
  output.json("}");
}

/** Returns false if the JSON mapping cannot represent the value, such as a time after the year 9999. */
function printByLibrary(
  type: DescMessage,
  value: TypedMessage,
  types: Registry,
  output: JsonOutput,
): boolean {
  try {
    const message = jsonFormOf(type) === "text"
      ? create(type, value)
      : fromBinary(type, bytesFrom(typedEncoders.of(type), value));
    output.json(JSON.stringify(toJson(type, message, { registry: types, alwaysEmitImplicit: true })));
    return true;
  } catch (error) {
    output.remark(`${messageOf(error)}; its fields are shown`, VALID);
    return false;
  }
}
