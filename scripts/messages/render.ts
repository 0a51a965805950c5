/** Writes Kafka's definitions in the notation of src/common/protocol/schema.ts. */

import { parseVersions, type VersionRange } from "../../src/common/protocol/versions.ts";
import type { KafkaField, KafkaMessage } from "./definitions.ts";
import { exactIntegers, ownFields, toleratedNulls } from "./own_fields.ts";

const PRIMITIVES = "bool int8 int16 uint16 int32 uint32 int64 float64 string bytes records uuid".split(" ");

/** `TopicData` is `topicData` here. */
export const lowerFirst = (name: string): string => name[0]!.toLowerCase() + name.slice(1);

/** The value of a field that is absent, unless the definition says another one. */
function implicitDefault(type: string): string | null {
  if (type === "string") return '""';
  if (type === "uuid") return "ZERO_UUID";
  if (type === "bool") return "false";
  return /^(u?int|float)\d+$/.test(type) ? "0" : null;
}

function defaultOf({ type, default: declared }: KafkaField): string {
  if (declared === null || declared === "null") return "null";
  if (type === "string") return JSON.stringify(declared);
  if (type === "bool") return String(declared);
  const value = Number(declared);
  return Number.isSafeInteger(value) ? String(value) : `2 ** ${Math.log2(value)}`;
}

/** Whether a field is in every one of these versions. */
const covers = (range: VersionRange, all: VersionRange) => range.min <= all.min && range.max >= all.max;

/** Writes the fields of one message. */
class Renderer {
  readonly #message: KafkaMessage;
  /** The structures that are written once, before the messages of a file. */
  readonly #shared: Map<string, string>;

  constructor(message: KafkaMessage, shared: Map<string, string>) {
    this.#message = message;
    this.#shared = shared;
  }

  /** `{ name: string("0+"), ... }`; `path` leads to the structure and finds what Sluice adds to it. */
  fields(fields: readonly KafkaField[], path: string, versions: VersionRange): string {
    const lines = fields.filter((field) => field.versions !== "none").map((field) =>
      `${lowerFirst(field.name)}: ${this.#field(field, path, versions)},`
    );
    return `{\n${[...lines, ...(ownFields[path] ?? [])].join("\n")}\n}`;
  }

  #field(field: KafkaField, path: string, all: VersionRange): string {
    const versions = (field.versions ?? field.taggedVersions)!;
    const range = parseVersions(versions);
    const element = field.type.replace("[]", "");
    const isArray = element !== field.type;
    const options = this.#options(field, { isWhole: covers(range, all) });
    const rest = options === "" ? "" : `, { ${options} }`;
    if (PRIMITIVES.includes(element)) {
      const isExact = exactIntegers.includes(`${this.#message.name}.${lowerFirst(field.name)}`);
      const type = isExact ? "long" : element;
      return isArray ? `arrayOf(${type}, "${versions}"${rest})` : `${type}("${versions}"${rest})`;
    }
    const within = { min: Math.max(range.min, all.min), max: Math.min(range.max, all.max) };
    const inner = field.fields === undefined
      ? this.#struct(element, within)
      : this.fields(field.fields, `${path}.${lowerFirst(field.name)}`, within);
    return `${isArray ? "array" : "struct"}("${versions}", ${inner}${rest})`;
  }

  /** What a field says about itself. It may be left out when encoding if it has a default, or not all versions have it. */
  #options(field: KafkaField, { isWhole }: { isWhole: boolean }): string {
    const options: string[] = [];
    const isTolerated = toleratedNulls.includes(`${this.#message.name}.${lowerFirst(field.name)}`);
    const nullable = isTolerated ? field.versions : field.nullableVersions;
    if (nullable !== undefined) options.push(`nullable: "${nullable}"`);
    if (field.flexibleVersions !== undefined) options.push(`flexible: "${field.flexibleVersions}"`);
    if (field.default !== undefined && field.default !== null) options.push(`default: ${defaultOf(field)}`);
    else if (!isWhole || field.name === "ThrottleTimeMs") {
      const value = implicitDefault(field.type);
      options.push(value === null ? "optional: true" : `default: ${value}`);
    }
    if (field.tag !== undefined) options.push(`tag: ${field.tag}`);
    const isTaggedLater = field.versions !== undefined && field.taggedVersions !== undefined &&
      field.taggedVersions !== field.versions;
    if (isTaggedLater) options.push(`tagged: "${field.taggedVersions}"`);
    return options.join(", ");
  }

  /** The name of a structure that is written once, or its fields where the name is taken for another one. */
  #struct(name: string, versions: VersionRange): string {
    const { fields } = this.#message.commonStructs!.find((struct) => struct.name === name)!;
    const text = this.fields(fields, `${this.#message.name}.${lowerFirst(name)}`, versions);
    const constant = lowerFirst(name);
    if (!this.#shared.has(constant)) this.#shared.set(constant, text);
    return this.#shared.get(constant) === text ? constant : text;
  }
}

/** The declarations of the messages in one file, without what they import; `after` says what comes after each. */
export function renderMessages(
  messages: readonly KafkaMessage[],
  after: (message: KafkaMessage) => string = () => "",
): string {
  const shared = new Map<string, string>();
  const declarations = messages.map((message) => {
    const { name, validVersions, flexibleVersions = "none", fields } = message;
    const body = new Renderer(message, shared).fields(fields, name, parseVersions(validVersions));
    return `export const ${lowerFirst(name)} = message("${name}", {
  versions: "${validVersions}",
  flexible: "${flexibleVersions}",
  fields: ${body},
});
${after(message)}`;
  });
  const structs = Array.from(shared, ([name, fields]) => `const ${name} = ${fields} as const;\n`);
  return [...structs, ...declarations].join("\n");
}
