/** Reads the files that a local .proto file imports. As with `protoc -I DIRECTORY`, all paths start at its directory. */

import { CommandError } from "../../../common/core/command_error.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { importedNames } from "../../../common/schemas/protobuf/files.ts";
import type { SchemaBody, SchemaImport } from "../../../tools/registry/schema_finder.ts";

interface Files {
  exists(path: string): boolean;
  read(path: string): string;
}

/** Matches a path that protoc refuses, because it is absolute, has several spellings, or leaves the directory. */
const INVALID_PATH = /\\|^[a-z]:|(?:^|\/)\.{0,2}(?:\/|$)/i;

/**
 * Returns `root`, the schema in `file`, with its imports. An import that is among its references is not read. Nor is a
 * missing file an error here, because an import that only options use may be absent.
 */
export function withLocalImports(root: SchemaBody, file: string, files: Files): SchemaBody {
  const directory = /^.*[/\\]/s.exec(file)?.[0] ?? "";
  /** Null while the imports of a file are being read. */
  const known = new Map<string, SchemaImport | null>();
  const bodyOf = (schema: string, path: string) => {
    const names = namesIn(schema, path);
    const references = root.references.filter(({ name }) => names.includes(name));
    const local = names.filter((name) => !references.some((one) => one.name === name));
    return { ...root, schema, references, imports: local.flatMap((name) => importOf(name, path) ?? []) };
  };
  const importOf = (name: string, importer: string): SchemaImport | undefined => {
    if (known.get(name) === null) {
      throw new CommandError(`invalid schema in ${importer}: "${name}" imports itself`);
    }
    const path = directory + name;
    if (!known.has(name) && !INVALID_PATH.test(name) && files.exists(path)) {
      known.set(name, null);
      known.set(name, { name, body: bodyOf(files.read(path), path) });
    }
    return known.get(name) ?? undefined;
  };
  const { imports } = bodyOf(root.schema, file);
  return imports.length === 0 ? root : { ...root, imports };
}

function namesIn(schema: string, path: string): string[] {
  try {
    return importedNames(schema);
  } catch (error) {
    throw new CommandError(`invalid schema in ${path}: ${messageOf(error)}`);
  }
}
