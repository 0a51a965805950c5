/**
 * Errors that operators and clients can cause. A message names the action, quotes the value and says what was expected.
 */

// Removes secrets from text that quotes what a user has typed, as when a key is given in the place of its path.

const PRIVATE_KEY = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z0-9 ]*KEY-----|$)/g;
const URL_PASSWORD = /(:\/\/[^\s/:@"]*):(?!\d+[/,])[^\s"]*@/g;

/** Replaces PEM private keys, and the passwords in URLs. */
function redacted(text: string): string {
  if (!text.includes("@") && !text.includes("-----BEGIN ")) return text;
  return text.replace(PRIVATE_KEY, "[hidden private key]").replace(URL_PASSWORD, "$1:[hidden]@");
}

/** Malformed input bytes. They may come from the network or from a file; the caller decides the consequence. */
export class DecodeError extends Error {
  override readonly name: string = "DecodeError";
}

/** An invalid value that a person set (flag, file, environment, request). The message hides secrets that it quotes. */
export class UsageError extends Error {
  override readonly name: string = "UsageError";

  constructor(message?: string, options?: ErrorOptions) {
    super(redacted(message ?? ""), options);
  }
}

/** Returns a thrown value as an `Error`, wrapping it if necessary. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(messageOf(thrown));
}

/** The text of anything that was thrown. An error without a message gives that of its parts, or else its name. */
export function messageOf(error: unknown): string {
  try {
    if (!(error instanceof Error)) return textOf(error);
    const parts = error instanceof AggregateError && error.message === "" ? error.errors.map(messageOf) : [];
    return redacted(String(error.message)) || parts.join("; ") || String(error.name);
  } catch {
    // An object may have no `toString`, or one that throws, or contain itself.
    return "an object that cannot be converted to text";
  }
}

/** An object without a text of its own gives its `message`, or else its JSON. */
function textOf(thrown: unknown): string {
  const text = String(thrown);
  if (text !== "[object Object]") return text;
  const { message } = thrown as { message?: unknown };
  return typeof message === "string" && message !== "" ? message : JSON.stringify(thrown).slice(0, 1000);
}
