/** YAML config files: Kafka's dotted names, flat or nested in maps. */

import { messageOf, UsageError } from "../../core/errors.ts";
import { baseName } from "../listeners/listener_prefix.ts";
import { brokerTable, definitionIn } from "../table.ts";

/** A scalar that YAML reads as a number or a boolean. */
class TypedScalar {
  readonly written: string;
  readonly parsed: string;

  constructor(written: string, parsed: string) {
    this.written = written;
    this.parsed = parsed;
  }
}

const TEXT_TYPES = ["string", "password", "list"];

/** The text of a scalar of the config `name`. A config that holds text keeps it as written, so `007` is not 7. */
function scalarText(name: string, value: unknown): string | null {
  if (!(value instanceof TypedScalar)) return typeof value === "string" ? value : null;
  return TEXT_TYPES.includes(definitionIn(brokerTable, baseName(name))?.type ?? "string")
    ? value.written
    : value.parsed;
}

function flatten(path: string, value: unknown, found: Map<string, string>): void {
  if (value === null || value === undefined) return;
  const text = scalarText(path, value);
  if (text !== null || Array.isArray(value)) {
    const elements = text === null ? (value as unknown[]).map((one) => scalarText(path, one)) : [text];
    if (elements.includes(null)) {
      throw new UsageError(`${path}: a list in the config file may contain only strings`);
    }
    if (found.has(path)) throw new UsageError(`${path}: set twice in the config file`);
    // A certificate's subject has commas, so Kafka separates super users with semicolons.
    found.set(path, elements.join(path === "super.users" ? ";" : ","));
    return;
  }
  for (const [key, inner] of Object.entries(value as Record<string, unknown>)) {
    flatten(path === "" ? key : `${path}.${key}`, inner, found);
  }
}

function refuseRepeated(names: readonly string[]): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw new UsageError(`${name}: set twice in the config file`);
    seen.add(name);
  }
}

/**
 * Parses a YAML config file into names and values. Throws {@link UsageError} if the text is not a valid config file.
 */
export async function parseYamlConfig(text: string): Promise<Map<string, string>> {
  const { parseDocument, visit } = await import("yaml");
  let root: unknown;
  try {
    // Checks for duplicate keys separately, because the parser's own check takes quadratic time.
    const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
    const [problem] = document.errors;
    if (problem !== undefined) throw problem;
    visit(document, {
      Map: (_, { items }) => refuseRepeated(items.map(({ key }) => String(key))),
      Scalar(place, scalar, parents) {
        const isValue = place !== "key" && parents.length > 1;
        if (!isValue || !["number", "bigint", "boolean"].includes(typeof scalar.value)) return;
        scalar.value = new TypedScalar(scalar.source!, String(scalar.value));
      },
    });
    root = document.toJS();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    // The name of such an alias is probably a password.
    if (messageOf(error).startsWith("Unresolved alias")) {
      throw new UsageError('a value begins with "*", but names no anchor; put it in quotes');
    }
    throw new UsageError(messageOf(error).split("\n")[0]!.replace(/:$/, ""));
  }
  if (root !== null && root !== undefined && (typeof root !== "object" || Array.isArray(root))) {
    throw new UsageError("expected a map of config names to values");
  }
  const found = new Map<string, string>();
  flatten("", root, found);
  return found;
}
