/** Removes differences between schemas that mean the same. */

import { clone } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  type UninterpretedOption,
} from "@bufbuild/protobuf/wkt";

import { compareTexts } from "../../core/lists.ts";
import { holdersIn } from "./options.ts";
import { parseFile } from "./parser.ts";
import { printFile } from "./print.ts";

/**
 * Sorts the fields, values and options of a schema. Messages keep their order, because clients refer to them by
 * index. Types must have their full names.
 */
export function normalize(resolved: FileDescriptorProto): FileDescriptorProto {
  const file = clone(FileDescriptorProtoSchema, resolved);
  if (file.syntax === "proto2") file.syntax = "";
  sortImports(file);
  for (const { of: { options } } of holdersIn(file)) {
    options?.uninterpretedOption.sort((a, b) => compareTexts(nameOf(a), nameOf(b)));
  }
  file.extension.sort(byNumber);
  file.enumType.forEach(sortEnum);
  file.messageType.forEach(sortMessage);
  return file;
}

/** The canonical text of a schema without custom options, which are extensions, and without extensions of its own. */
export function withoutExtensions(canonical: string): string {
  const file = parseFile(canonical);
  for (const { of: { options } } of holdersIn(file)) {
    if (options === undefined) continue;
    options.uninterpretedOption = options.uninterpretedOption.filter(({ name }) => !name[0]!.isExtension);
  }
  file.extension = [];
  const messages = [...file.messageType];
  // The list grows while it is walked over.
  for (const message of messages) {
    message.extension = [];
    messages.push(...message.nestedType);
  }
  return printFile(file);
}

function sortImports(file: FileDescriptorProto): void {
  const namesAt = (indexes: readonly number[]) => new Set(indexes.map((index) => file.dependency[index]!));
  const isPublic = namesAt(file.publicDependency);
  const isWeak = namesAt(file.weakDependency);
  file.dependency = [...new Set(file.dependency)].sort();
  const placesOf = (names: ReadonlySet<string>) =>
    file.dependency.flatMap((name, index) => names.has(name) ? [index] : []);
  file.publicDependency = placesOf(isPublic);
  file.weakDependency = placesOf(isWeak);
}

function sortMessage(message: DescriptorProto): void {
  message.field.sort(byNumber);
  message.extension.sort(byNumber);
  message.reservedRange.sort(byStart);
  message.reservedName.sort();
  message.enumType.forEach(sortEnum);
  message.nestedType.forEach(sortMessage);
}

function sortEnum(type: EnumDescriptorProto): void {
  type.value.sort((a, b) => byNumber(a, b) || compareTexts(a.name, b.name));
  type.reservedRange.sort(byStart);
  type.reservedName.sort();
}

function byNumber(a: { readonly number: number }, b: { readonly number: number }): number {
  return a.number - b.number;
}

function byStart(a: { readonly start: number }, b: { readonly start: number }): number {
  return a.start - b.start;
}

function nameOf({ name }: UninterpretedOption): string {
  return name.map(({ namePart }) => namePart).join(".");
}
