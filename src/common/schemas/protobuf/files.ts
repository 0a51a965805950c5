/** Links a schema with the schemas that it imports. */

import {
  createFileRegistry,
  createRegistry,
  type DescFile,
  fromBinary,
  type Registry,
} from "@bufbuild/protobuf";
import { type FileDescriptorProto, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";

import { fromBase64 } from "../../core/bytes/base64.ts";
import { messageOf } from "../../core/errors.ts";
import { SchemaError } from "../schema.ts";
import { builtInFiles, builtInTexts } from "./built_in.ts";
import { checkFile } from "./check.ts";
import { resolveNames, visibleIn } from "./names.ts";
import { interpretOptions, writeOptions } from "./text/options.ts";
import { parseFile } from "./text/parser.ts";
import { printFile } from "./text/print.ts";

/** The file name given to the main schema, which has no import path. */
const MAIN = "default";
/** Matches a schema that is sent as a base64 descriptor. A .proto text always contains non-base64 characters. */
const BASE64 = /^[A-Za-z\d+/]{4}[A-Za-z\d+/\s]*(?:=+\s*)?$/;

export interface LinkedFile {
  readonly canonical: string;
  /** The descriptor, with fully qualified type names. Each option is stored twice: as text, and as a parsed value. */
  readonly descriptor: DescFile;
  /** Describes the first import that has no schema reference; null if there is none. */
  readonly flaw: string | null;
}

/** Parses a schema (text or a base64 descriptor) and all its imports. Throws {@link SchemaError}. */
export function linkFile(text: string, references: ReadonlyMap<string, string>): LinkedFile {
  return new Files(references).link(MAIN, text);
}

class Files {
  readonly #references: ReadonlyMap<string, string>;
  readonly #files = new Map<string, DescFile>();
  /** The stack of files that are being linked, used to detect import cycles. */
  readonly #open: string[] = [];
  /** The imports that have no matching schema reference. Registries allow this if only options use the import. */
  readonly #missing: string[] = [];

  constructor(references: ReadonlyMap<string, string>) {
    this.#references = references;
  }

  link(name: string, text: string): LinkedFile {
    this.#open.push(name);
    const file = parseFile(BASE64.test(text) ? this.#textOf(text) : text);
    file.name = name;
    const canonical = printFile(file);
    const imports = this.#imports(file);
    try {
      resolveNames(file, imports);
    } catch (error) {
      throw this.#flaw === null ? error : new SchemaError(`${this.#flaw}; ${messageOf(error)}`);
    }
    checkFile(file);
    interpretOptions(file, registryOf(...imports));
    const descriptor = linked(file, imports);
    this.#open.pop();
    this.#files.set(name, descriptor);
    return { canonical, descriptor, flaw: this.#flaw };
  }

  get #flaw(): string | null {
    const [name] = this.#missing;
    return name === undefined ? null : `it imports "${name}", which is not among its references`;
  }

  #imports({ dependency }: FileDescriptorProto): DescFile[] {
    return dependency.map((name) => this.#files.get(name) ?? builtInFiles.get(name) ?? this.#import(name));
  }

  #import(name: string): DescFile {
    const text = this.#references.get(name) ?? builtInTexts.get(name);
    if (text === undefined) this.#missing.push(name);
    if (this.#open.includes(name)) throw new SchemaError(`"${name}" imports itself`);
    return this.link(name, text ?? "").descriptor;
  }

  /** Converts a base64-encoded file descriptor to .proto text. */
  #textOf(base64: string): string {
    const bytes = fromBase64(base64);
    if (bytes === null) throw new SchemaError("the schema is neither .proto text nor base64");
    try {
      const file = fromBinary(FileDescriptorProtoSchema, bytes);
      const imports = this.#imports(file);
      writeOptions(file, registryOf(...imports, linked(file, imports)));
      return printFile(file);
    } catch (error) {
      if (error instanceof SchemaError) throw error;
      throw new SchemaError(`the schema is not a FileDescriptorProto in base64: ${messageOf(error)}`);
    }
  }
}

function linked(file: FileDescriptorProto, imports: readonly DescFile[]): DescFile {
  const byName = new Map(imports.map((imported) => [imported.proto.name, imported]));
  try {
    return createFileRegistry(file, (name) => byName.get(name)).getFile(file.name)!;
  } catch (error) {
    throw new SchemaError(messageOf(error));
  }
}

/** All types of a file and its imports, plus the well-known types. */
export function typesOf(file: DescFile): Registry {
  const files = new Set([...builtInFiles.values(), file]);
  // Collects the transitive imports: the loop also visits the files that it adds to the set.
  for (const { dependencies } of files) for (const imported of dependencies) files.add(imported);
  return createRegistry(...files);
}

/** Returns a type registry with the types of `files` and of their public imports. */
function registryOf(...files: readonly DescFile[]): Registry {
  return createRegistry(...visibleIn(files));
}
