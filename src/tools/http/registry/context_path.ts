/**
 * Paths with a context prefix: `/contexts/.team/subjects/orders-value` is the subject "orders-value" of the context
 * ".team". Clients use such paths when their registry URL is `http://HOST:PORT/contexts/.team`.
 */

import { RegistryError } from "../../registry/errors.ts";
import { contextPrefix, DEFAULT_CONTEXT, parseSubject, subjectText } from "../../registry/subjects.ts";

interface Target {
  readonly path: string;
  readonly query: URLSearchParams;
}

/**
 * Removes the context prefix from a request's path. Adds that context to the subject names in the path and the query
 * instead. A subject that names a non-default context keeps it.
 */
export function inContext(path: string, query: URLSearchParams): Target {
  const match = /^\/contexts\/([^/]+)(\/.+)$/s.exec(path);
  if (match === null) return { path, query };
  const context = contextNamed(decodeURIComponent(match[1]!));
  const qualified = (subject: string) => {
    const parsed = parseSubject(subject);
    return subjectText(parsed.context === DEFAULT_CONTEXT ? { ...parsed, context } : parsed);
  };
  const parts = match[2]!.split("/");
  const at = parts.findIndex((part) => ["subjects", "config", "mode"].includes(part)) + 1;
  const isSetting = parts[1] === "config" || parts[1] === "mode";
  if (at > 0 && (parts[at] !== undefined || isSetting)) {
    parts[at] = encodeURIComponent(qualified(decodeURIComponent(parts[at] ?? "")));
  }
  const newQuery = new URLSearchParams(query);
  if (parts[1] === "schemas" && parts[2] !== undefined) {
    newQuery.set("subject", qualified(query.get("subject") ?? ""));
  } else newQuery.set("subjectPrefix", `${contextPrefix(context)}${query.get("subjectPrefix") ?? ""}`);
  return { path: parts.join("/"), query: newQuery };
}

/** Parses a context name from a path. The name may lack the leading dot, or have colons around it. */
export function contextNamed(text: string): string {
  const context = `.${text.replace(/^:?\.?|:$/g, "")}`;
  if (context.includes(":")) throw new RegistryError(400, "Context name cannot contain a colon");
  return context;
}
