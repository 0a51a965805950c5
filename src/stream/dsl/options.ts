/** Validates the options of stream operators at run time, because programs run without a type check. */

import { nearest } from "../../config/suggest.ts";
import { UsageError } from "../../core/errors.ts";

export const SERDE_OPTIONS = ["key", "value"] as const;
export const STORE_OPTIONS = [...SERDE_OPTIONS, "store"] as const;
export const HISTORY_OPTIONS = [...STORE_OPTIONS, "history"] as const;

/** The expected `typeof` of each option that is not validated elsewhere. */
const types: Readonly<Record<string, string>> = {
  store: "string",
  name: "string",
  subject: "string",
  message: "string",
  partitions: "number",
  maxRecords: "number",
  maxBytes: "number",
  partitioner: "function",
  stores: "object",
};

/**
 * Returns the options. Throws {@link UsageError} when they are not an object, or contain a name that is not in `known`.
 */
export function checked<T>(operator: string, options: T, known: readonly string[]): T {
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    const found = typeof options === "function" ? "a function" : JSON.stringify(options);
    throw new UsageError(
      `${operator}: the options must be an object, but got ${found}; the supported options are ` +
        `${known.join(", ")}`,
    );
  }
  for (const [name, value] of Object.entries(options)) {
    if (!known.includes(name)) {
      const near = nearest(name, known);
      const hint = near === null ? `expected ${known.join(", ")}` : `did you mean ${near}?`;
      throw new UsageError(`${operator}: unknown option "${name}"; ${hint}`);
    }
    const type: string = typeof value;
    if (value !== undefined && type !== (types[name] ?? type)) {
      throw new UsageError(`${operator}: option ${name} has the type ${type}; expected ${types[name]}`);
    }
  }
  return options;
}
