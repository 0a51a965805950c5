/** Parses options. Each value is kept as canonical text in `identifierValue`. `options.ts` interprets it later. */

import { create, createRegistry, type Message } from "@bufbuild/protobuf";
import { file_google_protobuf_descriptor } from "@bufbuild/protobuf/wkt";

import type { Tokens } from "./tokens.ts";

/** How deeply messages may be nested, in a schema and in the value of an option. */
export const MAX_DEPTH = 64;

/** A registry of the types in Protobuf's descriptor.proto, including the option messages. */
export const DESCRIPTORS = createRegistry(file_google_protobuf_descriptor);

export interface WrittenOption {
  readonly name: readonly NamePart[];
  readonly identifierValue: string;
}

interface NamePart {
  readonly namePart: string;
  readonly isExtension: boolean;
}

/** Parses one option assignment, such as `(my.option).part = VALUE`. */
export function parseOption(tokens: Tokens): WrittenOption {
  const name: NamePart[] = [];
  do {
    const isExtension = tokens.accept("(");
    const namePart = isExtension
      ? tokens.path("the name of an option")
      : tokens.take("name", "the name of an option");
    if (isExtension) tokens.expect(")");
    name.push({ namePart, isExtension });
  } while (tokens.accept("."));
  tokens.expect("=");
  return { name, identifierValue: parseValue(tokens, 0) };
}

/** Parses an option list such as `[a = 1, b = 2]`, if present. */
export function parseOptions(tokens: Tokens): WrittenOption[] {
  const options: WrittenOption[] = [];
  if (!tokens.accept("[")) return options;
  do options.push(parseOption(tokens)); while (tokens.accept(","));
  tokens.expect("]");
  return options;
}

/** Replaces the options of an element, but keeps its `mapEntry` flag. */
export function setOptions(
  element: Message & { options?: Message | undefined },
  uninterpretedOption: readonly WrittenOption[],
): void {
  if (uninterpretedOption.length === 0 && element.options === undefined) return;
  const type = DESCRIPTORS.getMessage(element.$typeName)!.field["options"]!.message!;
  const { mapEntry } = { mapEntry: false, ...element.options };
  element.options = create(type, { uninterpretedOption, ...mapEntry && { mapEntry } });
}

/** Parses a number or an identifier, such as an enum value, with an optional sign. */
function parseWord(tokens: Tokens): string {
  const sign = tokens.accept("-") ? "-" : (tokens.accept("+"), "");
  return sign +
    (tokens.isNextKind("name") ? tokens.take("name", "a value") : tokens.take("number", "a value"));
}

/** Parses a value in Protobuf's text format and returns it in the canonical layout. */
function parseValue(tokens: Tokens, depth: number): string {
  if (depth > MAX_DEPTH) tokens.fail(`at most ${MAX_DEPTH} levels of messages`);
  if (tokens.isNextKind("string")) return `"${tokens.string("a value")}"`;
  if (tokens.accept("[")) return listText(parseItems(tokens, depth));
  const end = tokens.accept("{") ? "}" : tokens.accept("<") ? ">" : null;
  if (end === null) return parseWord(tokens);
  return `{\n${indent(parseFields(tokens, end, depth))}}`;
}

/** Parses the items of a list, after its opening bracket. */
function parseItems(tokens: Tokens, depth: number): string[] {
  const values: string[] = [];
  while (!tokens.accept("]")) {
    values.push(parseValue(tokens, depth + 1));
    if (!tokens.isNext("]")) tokens.expect(",");
  }
  return values;
}

const listText = (values: readonly string[]) => `[\n${indent(values.join(",\n"))}]`;

/** Parses the fields of a message in text format, up to the closing symbol `end`. A repeated name means a list. */
function parseFields(tokens: Tokens, end: string, depth: number): string {
  const fields = new Map<string, { isList: boolean; readonly values: string[] }>();
  while (!tokens.accept(end)) {
    const { namePart, isExtension } = parseFieldName(tokens);
    const name = isExtension ? `[${namePart}]` : namePart;
    const field = fields.get(name) ?? { isList: false, values: [] };
    const isList = tokens.accept("[");
    field.isList = isList || fields.has(name);
    for (const value of isList ? parseItems(tokens, depth + 1) : [parseValue(tokens, depth + 1)]) {
      field.values.push(value);
    }
    fields.set(name, field);
    if (!tokens.accept(",")) tokens.accept(";");
  }
  return Array.from(
    fields,
    ([name, { isList, values }]) => `${name}: ${isList ? listText(values) : values[0]}`,
  ).join(",\n");
}

/** Parses a field name and the colon after it. The colon is optional before a message value. */
function parseFieldName(tokens: Tokens): NamePart {
  const isExtension = tokens.accept("[");
  let name = isExtension ? tokens.path("the name of a field") : tokens.take("name", "the name of a field");
  if (isExtension) {
    if (tokens.accept("/")) name += `/${tokens.path("the name of a type")}`;
    tokens.expect("]");
  }
  if (!tokens.accept(":") && !tokens.isNext("{") && !tokens.isNext("<")) tokens.fail('":"');
  return { namePart: name, isExtension };
}

/** Parses an options message in Protobuf's text format into a list of options. */
export function parseTextOptions(tokens: Tokens): WrittenOption[] {
  const options: WrittenOption[] = [];
  while (!tokens.isNextKind("end")) {
    options.push({ name: [parseFieldName(tokens)], identifierValue: parseValue(tokens, 0) });
  }
  return options;
}

/** Indents each line by two spaces, including blank lines, as in the canonical text. */
export function indent(text: string): string {
  return text === "" ? "" : `${text.replace(/\n$/, "").replace(/^/gm, "  ")}\n`;
}
