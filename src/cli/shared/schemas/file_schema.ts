/** Schemas in local files. */

import { CommandError } from "../../../common/core/command_error.ts";
import type { Sandbox } from "../../../tools/registry/sandbox/sandbox.ts";
import { SandboxedSchema } from "../../../tools/registry/sandbox/sandboxed_schema.ts";
import type { CliContext } from "../../context.ts";
import { bodyOf } from "./schemas.ts";
import { importsOf, type SchemaBody } from "../../../tools/registry/schema_finder.ts";

/** Reads and parses the schema in a file, with the files that it imports. Throws `CommandError` if the schema is invalid. */
export async function schemaOfFile(
  file: string,
  sandbox: Sandbox,
  context: CliContext,
): Promise<{ readonly body: SchemaBody; readonly schema: SandboxedSchema }> {
  const body = await bodyOf({ file, type: undefined, references: [] }, context);
  const references = importsOf(body).map(({ name, body }) => [name, body.schema] as const);
  const schema = new SandboxedSchema({ type: body.schemaType, text: body.schema, references }, sandbox);
  const reason = await schema.whyUnusable();
  if (reason === null) return { body, schema };
  throw new CommandError([
    `invalid schema in ${file}: ${reason}`,
    body.schemaType === "PROTOBUF"
      ? `The path of each import starts at the directory of ${file}, and cannot leave it.`
      : 'An Avro or JSON schema file cannot have references. Register such a schema with "sluice schema register": ' +
        "produce then takes its subject, and consume finds it by the id in each record.",
  ]);
}
