/** Normalizes Protobuf schemas, so that equivalent schemas print as the same text. */

import { clone, isMessage } from "@bufbuild/protobuf";
import {
  DescriptorProtoSchema,
  EnumDescriptorProtoSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  type UninterpretedOption,
} from "@bufbuild/protobuf/wkt";

import { compareTexts } from "../../../core/collections/lists.ts";
import { setOptions } from "./option_parser.ts";
import { holdersIn } from "./options.ts";
import { parseFile } from "./parser.ts";
import { printFile } from "./print.ts";

/**
 * Returns a copy of a schema with its fields, enum values and options sorted. Messages keep their order, because
 * clients refer to them by index. The type names in `resolved` must be fully qualified.
 */
export function normalize(resolved: FileDescriptorProto): FileDescriptorProto {
  const file = clone(FileDescriptorProtoSchema, resolved);
  if (file.syntax === "proto2") file.syntax = "";
  sortImports(file);
  for (const { of } of holdersIn(file)) {
    of.options?.uninterpretedOption.sort((a, b) => compareTexts(nameOf(a), nameOf(b)));
    of.extension?.sort(byNumber);
    if (isMessage(of, DescriptorProtoSchema)) of.field.sort(byNumber);
    else if (!isMessage(of, EnumDescriptorProtoSchema)) continue;
    else of.value.sort((a, b) => byNumber(a, b) || compareTexts(a.name, b.name));
    of.reservedRange.sort((a, b) => a.start - b.start);
    of.reservedName.sort();
  }
  return file;
}

/** Returns the canonical text of a schema without its custom options and its extension declarations. */
export function withoutExtensions(canonical: string): string {
  const file = parseFile(canonical);
  for (const { of } of holdersIn(file)) {
    if (of.extension !== undefined) of.extension = [];
    setOptions(of, of.options?.uninterpretedOption.filter(({ name }) => !name[0]!.isExtension) ?? []);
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

function byNumber(a: { readonly number: number }, b: { readonly number: number }): number {
  return a.number - b.number;
}

function nameOf({ name }: UninterpretedOption): string {
  return name.map(({ namePart }) => namePart).join(".");
}
