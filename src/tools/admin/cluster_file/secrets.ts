/** Secrets in a cluster file: text, `{ env: NAME }` or `{ file: PATH }`. */

import { messageOf } from "../../../common/core/errors.ts";
import { savedText } from "../../../common/core/text/text_file.ts";
import type { Field } from "./field.ts";

/** The environment and the files that a cluster file refers to. */
export interface Sources {
  env(name: string): string | undefined;
  /** Reads a file whose path is relative to the cluster file. */
  readFile(path: string): Uint8Array;
}

/** Reads the file whose path is the value of `field`, and converts its line endings to LF. */
export function fileText(field: Field, sources: Sources): string {
  const path = field.text();
  try {
    return savedText(path, sources.readFile(path)).replace(/\r\n?/g, "\n");
  } catch (error) {
    throw field.invalid(messageOf(error));
  }
}

/** Matches the placeholders of shells and template engines. Everyone who reads the file would know such a secret. */
const LIKE_VARIABLE = /^(\$(env:)?[a-z_]\w*|\$\(.+\)|%\w+%|\{\{.+\}\}|env:\w+)$|\$\{.*\}|\$[a-z]+_\w+/i;

/** Reads a secret. Throws `UsageError` if it is missing, empty, or a placeholder that nothing has expanded. */
export function readSecret(field: Field, sources: Sources): string {
  const secret = field.isMap ? referencedSecret(field, sources) : field.text();
  if (secret === "") throw field.invalid("the secret is empty");
  if (!field.isMap && LIKE_VARIABLE.test(secret)) {
    throw field.invalid(
      "the text looks like a variable, but a cluster file expands none; write { env: NAME } or { file: PATH }",
    );
  }
  return secret;
}

function referencedSecret(field: Field, sources: Sources): string {
  const { env, file } = field.fields(["env", "file"]);
  if (file !== undefined && env === undefined) return fileText(file, sources).replace(/\n+$/, "");
  if (file !== undefined || env === undefined) {
    throw field.invalid('exactly one of "env" and "file" is required');
  }
  const value = sources.env(env.text());
  if (!value) throw field.invalid(`the environment variable ${env.text()} is not set, or is empty`);
  return value;
}

/** Chooses names for the environment variables that replace secrets in an export. */
export class Variables {
  readonly #used = new Set<string>();

  /**
   * Returns an `{ env: NAME }` reference for the secret `name`. If another secret already uses that variable, a number
   * is appended to the variable's name.
   */
  for(name: string): { readonly env: string } {
    const plain = name.toUpperCase().replace(/[^A-Z0-9]/g, "_");
    let env = plain;
    for (let number = 2; this.#used.has(env); number++) env = `${plain}_${number}`;
    this.#used.add(env);
    return { env };
  }
}
