/** Secrets in a cluster file: text, `{ env: NAME }` or `{ file: PATH }`. */

import { messageOf } from "../../core/errors.ts";
import { savedText } from "../../core/text/text_file.ts";
import type { Field } from "./field.ts";
import type { PlanOptions } from "./section.ts";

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

/** Matches placeholders of shells and template engines, which cause a warning. A whole `${NAME}` is an error. */
const LIKE_VARIABLE = /^(\$(env:)?[a-z_]\w*|\$\(.+\)|%\w+%|\{\{.+\}\}|env:\w+)$|\$\{.+\}|\$[a-z]+_\w+/i;

export class Secret {
  readonly #field: Field;
  /**
   * The secret, or null if its environment variable is not set. An unset variable is an error only when the value is
   * needed.
   */
  readonly value: string | null;
  readonly #variable: string | undefined;

  constructor(field: Field, sources: Sources) {
    this.#field = field;
    if (!field.isMap) {
      this.value = field.text();
      if (/^\$\{.*\}$/.test(this.value)) {
        throw field.invalid(
          "unsupported variable syntax; write { env: NAME } to use an environment variable",
        );
      }
    } else {
      const { env, file } = field.fields(["env", "file"]);
      if ((env === undefined) === (file === undefined)) {
        throw field.invalid('exactly one of "env" and "file" is required');
      }
      this.#variable = env?.text();
      this.value = file === undefined
        ? sources.env(this.#variable!) || null
        : fileText(file, sources).replace(/\n+$/, "");
    }
    if (this.value === "") throw field.invalid("the secret is empty");
  }

  /** Returns the secret. Throws `UsageError` if its environment variable is not set. */
  need(): string {
    if (this.value !== null) return this.value;
    throw this.#field.invalid(`the environment variable ${this.#variable} is not set, or is empty`);
  }

  /** Tells the user if the secret is text that looks like a variable, because a cluster file expands none. */
  warn({ note }: Pick<PlanOptions, "note">): void {
    if (this.#field.isMap || !LIKE_VARIABLE.test(this.value!)) return;
    note(
      `warning: ${this.#field.place}: the text looks like a variable, but is itself the secret; ` +
        "write { env: NAME } to use an environment variable",
    );
  }

  /** Like {@link overwritesSecret}, for this secret. */
  overwrites(options: PlanOptions): boolean {
    return overwritesSecret(
      this.#field,
      options,
      this.value === null ? `${this.#variable} is not set` : undefined,
    );
  }
}

/**
 * Decides whether to overwrite a stored secret that cannot be compared with the one in the file. With `resetSecrets`,
 * returns true. Otherwise returns false, and tells the user that the secret stays unchanged.
 */
export function overwritesSecret(
  field: Field,
  { resetSecrets, note }: PlanOptions,
  reason = 'it cannot be read for comparison; run "sluice apply --reset-secrets" to overwrite it',
): boolean {
  if (!resetSecrets) note(`${field.place}: the existing secret is not changed, because ${reason}`);
  return resetSecrets;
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
