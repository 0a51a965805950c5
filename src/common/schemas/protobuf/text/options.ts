/**
 * Converts options between text and descriptors. In a schema's text, an option is a name and a value. In a descriptor,
 * it is a field of an options message. A custom option is an extension of that message.
 */

import { clone, type Message, type Registry } from "@bufbuild/protobuf";
import { mergeFromText, toText } from "@bufbuild/protobuf/txtpb";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  type UninterpretedOption,
} from "@bufbuild/protobuf/wkt";

import { candidatesFor, inScope } from "../names.ts";
import { DESCRIPTORS, parseTextOptions, setOptions } from "./parser.ts";
import { Tokens } from "./tokens.ts";

interface Options extends Message {
  uninterpretedOption: UninterpretedOption[];
  mapEntry?: boolean;
}

/** A schema element that can have options, with the scope in which its names are resolved. */
interface Holder {
  readonly scope: string;
  readonly of: Message & { options?: Options | undefined } & Partial<Pick<DescriptorProto, "extension">>;
}

/** Parses a schema's options from text into descriptor fields. The text is kept. Undeclared options are skipped. */
export function interpretOptions(file: FileDescriptorProto, registry: Registry): void {
  for (const { scope, of: { options } } of holdersIn(file)) {
    if (options === undefined) continue;
    for (const option of options.uninterpretedOption) {
      const text = textOf(option, scope, registry);
      try {
        if (text !== null) {
          mergeFromText(DESCRIPTORS.getMessage(options.$typeName)!, options, text, { registry });
        }
      } catch {
        // Ignores an option that cannot be interpreted. The schema may come from another registry that knows more
        // options.
      }
    }
  }
}

/** Formats an option in Protobuf's text format. Returns null if the option uses an undeclared extension. */
function textOf(
  { name, identifierValue }: UninterpretedOption,
  scope: string,
  declared: Registry,
): string | null {
  const parts: string[] = [];
  for (const { namePart, isExtension } of name) {
    const whole = [...candidatesFor(scope, namePart)].find((each) =>
      declared.getExtension(each) !== undefined
    );
    if (isExtension && whole === undefined) return null;
    parts.push(isExtension ? `[${whole}]` : namePart);
  }
  return `${parts.join(" { ")}: ${identifierValue}${" }".repeat(parts.length - 1)}`;
}

/** Returns a copy of a schema with its options as descriptor fields instead of text, as other programs expect. */
export function withMeaning(file: FileDescriptorProto, declared: Registry): FileDescriptorProto {
  const copy = clone(FileDescriptorProtoSchema, file);
  for (const { of } of holdersIn(copy)) setOptions(of, of.options?.uninterpretedOption ?? []);
  interpretOptions(copy, declared);
  for (const { of } of holdersIn(copy)) if (of.options !== undefined) of.options.uninterpretedOption = [];
  return copy;
}

/** Converts the options of a descriptor to the form that they have in a schema's text, in place. */
export function writeOptions(file: FileDescriptorProto, declared: Registry): void {
  for (const { of } of holdersIn(file)) {
    if (of.options === undefined) continue;
    const { mapEntry: _, ...rest } = of.options;
    const text = toText(DESCRIPTORS.getMessage(of.options.$typeName)!, rest as Options, {
      registry: declared,
    });
    setOptions(of, parseTextOptions(new Tokens(text)));
  }
}

/** All elements that can have options, from the file to the values of its enums. */
export function* holdersIn(file: FileDescriptorProto): Iterable<Holder> {
  const scope = file.package;
  yield { scope, of: file };
  for (const message of file.messageType) yield* holdersInMessage(scope, message);
  for (const type of file.enumType) yield* holdersInEnum(scope, type);
  for (const of of file.extension) yield { scope, of };
  for (const service of file.service) for (const of of [service, ...service.method]) yield { scope, of };
}

function* holdersInMessage(outer: string, message: DescriptorProto): Iterable<Holder> {
  const scope = inScope(outer, message.name);
  const { field, oneofDecl, extensionRange, extension } = message;
  for (const of of [message, ...field, ...oneofDecl, ...extensionRange, ...extension]) yield { scope, of };
  for (const nested of message.nestedType) yield* holdersInMessage(scope, nested);
  for (const type of message.enumType) yield* holdersInEnum(scope, type);
}

function* holdersInEnum(scope: string, type: EnumDescriptorProto): Iterable<Holder> {
  for (const of of [type, ...type.value]) yield { scope, of };
}
