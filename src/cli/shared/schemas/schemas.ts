/** The flags of the schema commands, and the helpers that read a schema file and resolve a subject's alias. */

import { type RegistryApi, resolveSubject } from "../../../tools/admin/schemas/registry_api.ts";
import { messageOf, UsageError } from "../../../common/core/errors.ts";
import { savedText } from "../../../common/core/text/text_file.ts";
import type { SchemaBody } from "../../../tools/registry/schema_finder.ts";
import { SCHEMA_TYPES, schemaTypeOfFile } from "../../../common/schemas/schema.ts";
import type { ValuesOf } from "../../command.ts";
import { type CliContext, warn } from "../../context.ts";
import { readAll } from "../terminal/input.ts";
import {
  argument,
  choice,
  integer,
  message,
  multiple,
  option,
  optional,
  string,
  valueOf,
} from "../values/options.ts";

/** Upper limit for the size of a schema that is read from standard input. */
const MAX_BYTES = 16 * 1024 * 1024;

interface Reference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

function parseReference(text: string): Reference {
  const [, name, subject, version] = /^([^=]+)=(.+):(\d{1,9})$/.exec(text) ?? [];
  if (name === undefined || subject === undefined) {
    throw new UsageError(`invalid reference "${text}"; expected NAME=SUBJECT:VERSION`);
  }
  return { name, subject, version: Number(version) };
}

export const subject = argument(string({ metavar: "SUBJECT" }));

/** Returns the subject that a command reads for `name`, and warns if that is the subject behind an alias. */
export async function subjectToRead(
  registry: RegistryApi,
  name: string,
  context: CliContext,
): Promise<string> {
  const { subject, isAlias, warning } = await resolveSubject(registry, name);
  if (!isAlias) return name;
  await warn(context, [`schema ${subject}: ${warning}`]);
  return subject;
}

/** Declares the flag --version. `fallback` describes the default version in the help text. */
export function versionFlag(fallback: string) {
  return optional(option("--version", integer({ min: 1, metavar: "NUMBER" }), {
    description: [{ type: "text", text: `The version (default: ${fallback}).` }],
  }));
}

/** The flags of commands that send a schema. */
export const schemaFlags = {
  subject,
  file: argument(string({ metavar: "FILE" })),
  type: optional(option("--type", choice(SCHEMA_TYPES, { metavar: "TYPE", caseInsensitive: true }), {
    description:
      message`The schema type. By default the file extension decides: .proto, .json, or Avro for all others.`,
  })),
  references: multiple(option("--reference", valueOf("NAME=SUBJECT:N", parseReference), {
    description:
      message`A referenced schema: the name used in this schema, and its subject and version. May be repeated.`,
  })),
};

export async function bodyOf(
  options: Omit<ValuesOf<typeof schemaFlags>, "subject">,
  context: CliContext,
): Promise<SchemaBody> {
  const { file, type, references } = options;
  const schema = textIn(file, file === "-" ? await readAll(file, context, MAX_BYTES) : fileOf(file, context));
  if (schema.trim() === "") {
    throw new UsageError(`there is no schema in ${file === "-" ? "the input" : file}`);
  }
  const body = { schema, schemaType: type ?? schemaTypeOfFile(file), references };
  if (body.schemaType !== "PROTOBUF" || file === "-" || !schema.includes("import")) return body;
  return (await import("./proto_imports.ts")).withLocalImports(body, file, {
    exists: (path) => context.platform.disk.exists(path),
    read: (path) => textIn(path, fileOf(path, context)),
  });
}

/** Normalizes line endings. Some files use only carriage returns, but a comment in a schema ends only at a line feed. */
function textIn(file: string, bytes: Uint8Array): string {
  return savedText(file, bytes).replace(/\r\n?/g, "\n");
}

function fileOf(path: string, { platform }: CliContext): Uint8Array {
  try {
    return platform.disk.readFile(path);
  } catch (error) {
    throw new UsageError(`the schema cannot be read from ${path}: ${messageOf(error)}`);
  }
}
