/** The messages of SCRAM as text (RFC 5802, section 7). Names and values may be any UTF-8 without a comma. */

import { fromBase64 } from "../../../core/bytes/base64.ts";

const NONCE = "[\\x21-\\x2b\\x2d-\\x7e]+";
const BASE64 = "[A-Za-z0-9+/]*={0,2}";
const EXTENSIONS = "((?:,[A-Za-z]+=[^,\\0]*)*)";
const CLIENT_FIRST = new RegExp(`^n,(?:a=([^,\\0]+))?,(n=([^,\\0]+),r=(${NONCE})${EXTENSIONS})$`);
const CLIENT_FINAL = new RegExp(`^(c=${BASE64},r=(${NONCE})${EXTENSIONS}),p=(${BASE64})$`);
const SERVER_FIRST = new RegExp(`^r=(${NONCE}),s=(${BASE64}),i=([1-9][0-9]{0,8})${EXTENSIONS}$`);

/** The maximum length of a message. It is limited because messages are parsed with regular expressions. */
const MAX_LENGTH = 16_384;

export interface ClientFirst {
  /** The authorization id; empty if the client sent none. */
  readonly actAs: string;
  readonly user: string;
  readonly nonce: string;
  readonly extensions: ReadonlyMap<string, string>;
  /** The message without its GS2 header (`client-first-message-bare`). The client's proof covers this part. */
  readonly bare: string;
}

/**
 * Parses the client's first SCRAM message. Returns null if it is invalid or requests channel binding, which Kafka does
 * not support.
 */
export function parseClientFirst(text: string): ClientFirst | null {
  const match = text.length > MAX_LENGTH ? null : CLIENT_FIRST.exec(text);
  if (match === null) return null;
  const [, actAs = "", bare, name, nonce, extensions] = match;
  const user = userOf(name!);
  const acting = userOf(actAs);
  if (user === null || acting === null) return null;
  return { actAs: acting, user, nonce: nonce!, extensions: extensionsOf(extensions!), bare: bare! };
}

export interface ClientFinal {
  readonly nonce: string;
  readonly proof: Uint8Array;
  readonly withoutProof: string;
}

export function parseClientFinal(text: string): ClientFinal | null {
  const match = text.length > MAX_LENGTH ? null : CLIENT_FINAL.exec(text);
  if (match === null) return null;
  return { withoutProof: match[1]!, nonce: match[2]!, proof: decodeAttribute(match[4]!) };
}

export interface ServerFirst {
  readonly nonce: string;
  readonly salt: Uint8Array;
  readonly iterations: number;
}

export function parseServerFirst(text: string): ServerFirst | null {
  const match = text.length > MAX_LENGTH ? null : SERVER_FIRST.exec(text);
  return match && { nonce: match[1]!, salt: decodeAttribute(match[2]!), iterations: Number(match[3]) };
}

/** Returns an empty array for invalid base64. */
export function decodeAttribute(text: string): Uint8Array {
  return fromBase64(text) ?? new Uint8Array(0);
}

/** Escapes commas and equals signs in a name. */
export function saslName(user: string): string {
  return user.replaceAll("=", "=3D").replaceAll(",", "=2C");
}

/** Unescapes a SCRAM user name. Returns null if it contains an invalid escape sequence. */
function userOf(name: string): string | null {
  if (/=(?!2C|3D)/.test(name)) return null;
  return name.replaceAll("=2C", ",").replaceAll("=3D", "=");
}

function extensionsOf(text: string): Map<string, string> {
  const pairs = text.split(",").slice(1).map((pair) => {
    const at = pair.indexOf("=");
    return [pair.slice(0, at), pair.slice(at + 1)] as const;
  });
  return new Map(pairs);
}
