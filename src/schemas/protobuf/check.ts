/** Rules of Protobuf that the text of a schema can break although each of its words is right. */

import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FileDescriptorProto,
} from "@bufbuild/protobuf/wkt";

import { SchemaError } from "../schema.ts";

/** Numbers of fields that Protobuf keeps for itself. */
const OWN_NUMBERS: Range = { start: 19_000, end: 20_000 };

/** Throws {@link SchemaError}. */
export function checkFile(file: FileDescriptorProto): void {
  const isOpen = file.syntax === "proto3";
  for (const type of file.enumType) checkEnum(type, isOpen);
  for (const message of file.messageType) checkMessage(message, isOpen);
}

function checkMessage(message: DescriptorProto, isOpen: boolean): void {
  const { name, field: fields, oneofDecl, reservedName, reservedRange, extensionRange } = message;
  checkNames(name, [...fields, ...oneofDecl].map((each) => each.name), reservedName);
  checkNumbers(name, fields.map((field) => field.number));
  checkReserved(name, fields.map((field) => field.number), [
    ...reservedRange,
    ...extensionRange,
    OWN_NUMBERS,
  ]);
  for (const type of message.enumType) checkEnum(type, isOpen);
  for (const nested of message.nestedType) checkMessage(nested, isOpen);
}

function checkEnum(
  { name, value: values, reservedName, reservedRange, options }: EnumDescriptorProto,
  isOpen: boolean,
) {
  const numbers = values.map((value) => value.number);
  if (values.length === 0) throw new SchemaError(`${name} has no value; expected at least one`);
  if (isOpen && numbers[0] !== 0) {
    throw new SchemaError(
      `${name}: the first value ${values[0]!.name} is ${numbers[0]}; expected 0 in proto3`,
    );
  }
  const hasAliases = options?.uninterpretedOption.some((option) =>
    option.name[0]!.namePart === "allow_alias" && option.identifierValue === "true"
  );
  checkNames(name, values.map((value) => value.name), reservedName);
  if (!hasAliases) checkNumbers(name, numbers);
  checkReserved(name, numbers, reservedRange.map(({ start, end }) => ({ start, end: end + 1 })));
}

function checkNames(where: string, names: readonly string[], reserved: readonly string[]): void {
  const seen = new Set<string>();
  const taken = new Set(reserved);
  for (const name of names) {
    if (seen.has(name)) throw new SchemaError(`${where} has two members named ${name}`);
    if (taken.has(name)) throw new SchemaError(`${where}: the name ${name} is reserved`);
    seen.add(name);
  }
}

function checkNumbers(where: string, numbers: readonly number[]): void {
  const seen = new Set<number>();
  for (const number of numbers) {
    if (seen.has(number)) throw new SchemaError(`${where} has two members with the number ${number}`);
    seen.add(number);
  }
}

interface Range {
  readonly start: number;
  /** One behind the last number. */
  readonly end: number;
}

function checkReserved(where: string, numbers: readonly number[], ranges: readonly Range[]): void {
  const sorted = [...ranges].sort((a, b) => a.start - b.start);
  let at = 0;
  for (const number of [...numbers].sort((a, b) => a - b)) {
    while (at < sorted.length && sorted[at]!.end <= number) at++;
    if (at < sorted.length && sorted[at]!.start <= number) {
      throw new SchemaError(`${where}: the number ${number} is reserved`);
    }
  }
}
