/** Semantic checks of a Protobuf schema, which run after its syntax is parsed. */

import type { DescriptorProto, EnumDescriptorProto, FileDescriptorProto } from "@bufbuild/protobuf/wkt";

import { SchemaError } from "../schema.ts";

/** The field numbers that Protobuf reserves for its own implementation. */
const OWN_NUMBERS = { start: 19_000, end: 20_000 };

/** Throws {@link SchemaError} for an invalid enum or message, such as one with a duplicate or reserved number. */
export function checkFile(file: FileDescriptorProto): void {
  const isProto3 = file.syntax === "proto3";
  for (const type of file.enumType) checkEnum(type, isProto3);
  for (const message of file.messageType) checkMessage(message, isProto3);
}

function checkMessage(message: DescriptorProto, isProto3: boolean): void {
  const { field: fields, oneofDecl, reservedRange, extensionRange } = message;
  const ranges = [...reservedRange, ...extensionRange, OWN_NUMBERS];
  const isReserved = (number: number) => ranges.some(({ start, end }) => number >= start && number < end);
  checkMembers(message, [...fields, ...oneofDecl], { isReserved, hasAliases: false });
  for (const type of message.enumType) checkEnum(type, isProto3);
  for (const nested of message.nestedType) checkMessage(nested, isProto3);
}

function checkEnum(type: EnumDescriptorProto, isProto3: boolean): void {
  const { name, value: [first], reservedRange, options } = type;
  if (first === undefined) throw new SchemaError(`enum ${name} has no values; add at least one`);
  if (isProto3 && first.number !== 0) {
    throw new SchemaError(`${name}: the first value ${first.name} is ${first.number}; expected 0 in proto3`);
  }
  checkMembers(type, type.value, {
    isReserved: (number) => reservedRange.some(({ start, end }) => number >= start && number <= end),
    hasAliases: options?.uninterpretedOption.some(({ name, identifierValue }) =>
      name[0]!.namePart === "allow_alias" && identifierValue === "true"
    ),
  });
}

function checkMembers(
  { name: where, reservedName }: DescriptorProto | EnumDescriptorProto,
  members: readonly { readonly name: string; readonly number?: number }[],
  { isReserved, hasAliases }: { isReserved(number: number): boolean; hasAliases: boolean | undefined },
): void {
  const seen = new Set<string | number>();
  for (const { name, number } of members) {
    if (seen.has(name)) throw new SchemaError(`${where} has two members named ${name}`);
    if (reservedName.includes(name)) throw new SchemaError(`${where}: the name ${name} is reserved`);
    seen.add(name);
    if (number === undefined) continue;
    if (seen.has(number)) throw new SchemaError(`${where} has two members with the number ${number}`);
    if (isReserved(number)) throw new SchemaError(`${where}: the number ${number} is reserved`);
    if (!hasAliases) seen.add(number);
  }
}
