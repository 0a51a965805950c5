/** Reads and edits tags in Protobuf schemas. Tags are stored in the options that `confluent/meta.proto` declares. */

import type { DescriptorProto, FieldDescriptorProto } from "@bufbuild/protobuf/wkt";

import type { EditTags, EntityName } from "../tags.ts";
import { inScope } from "./names.ts";
import { indent, setOptions, type WrittenOption } from "./text/option_parser.ts";
import { parseFile } from "./text/parser.ts";
import { printFile } from "./text/print.ts";
import { escapeString, unescapeString } from "./text/tokens.ts";

/** Calls `edit` for each message and field, with paths that omit the package. Returns the new canonical text. */
export function editTags(canonical: string, edit: EditTags): string {
  const file = parseFile(canonical);
  for (const message of file.messageType) visit(message, "", edit);
  return printFile(file);
}

function visit(message: DescriptorProto, scope: string, edit: EditTags): void {
  if (message.options?.mapEntry) return;
  const path = inScope(scope, message.name);
  editElement(message, { path, type: "sr_record" }, edit);
  for (const field of message.field) {
    editElement(field, { path: `${path}.${field.name}`, type: "sr_field" }, edit);
  }
  for (const nested of message.nestedType) visit(nested, path, edit);
}

function editElement(
  element: DescriptorProto | FieldDescriptorProto,
  name: EntityName,
  edit: EditTags,
): void {
  const options: readonly WrittenOption[] = element.options?.uninterpretedOption ?? [];
  const meta = name.type === "sr_record" ? "message_meta" : "field_meta";
  const found = options.find(({ name: [part, ...others] }) =>
    others.length === 0 && part?.isExtension && part.namePart.replace(/^\./, "") === `confluent.${meta}`
  );
  const fields = fieldsIn(found?.identifierValue ?? "{\n}");
  const former = fields.filter(isTags).flatMap(textsIn);
  const tags = edit({ names: [name], tags: former });
  if (tags.join("\n") === former.join("\n")) return;
  const texts = tags.map((tag) => `"${escapeString(tag)}"`);
  const wanted = [
    ...fields.filter((field) => !isTags(field)),
    ...(texts.length === 0 ? [] : [`tags: [\n${indent(texts.join(",\n"))}]`]),
  ];
  const others = options.filter((option) => option !== found);
  if (wanted.length === 0) return setOptions(element, others);
  const option = {
    name: found?.name ?? [{ namePart: `confluent.${meta}`, isExtension: true }],
    identifierValue: `{\n${indent(wanted.join(",\n"))}}`,
  };
  setOptions(element, found ? options.with(options.indexOf(found), option) : [...options, option]);
}

/** Splits a message-valued option into its top-level fields. Nested fields are recognized by their indentation. */
function fieldsIn(message: string): string[] {
  const lines = message.slice(2, -1).replace(/\n$/, "").replace(/^ {2}/gm, "");
  return lines === "" ? [] : lines.split(/,\n(?=[^\s\]}])/);
}

const isTags = (field: string) => field.startsWith("tags:");

function textsIn(field: string): string[] {
  return [...field.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, text]) => unescapeString(text!));
}
