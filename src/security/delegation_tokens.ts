/** Delegation tokens (KIP-48). A token has a public id. Its password is an HMAC that only the cluster can compute. */

import { createHmac } from "node:crypto";
import { ANONYMOUS, type Principal, principalText } from "./principal.ts";

/** The HMAC of a token; `secret` is `delegation.token.secret.key`, the same on all nodes. */
export function tokenHmac(secret: string, tokenId: string): Uint8Array {
  return new Uint8Array(createHmac("sha512", secret).update(tokenId).digest());
}

/** Whether a principal may create and see tokens: only after a login that did not use a token. */
export function mayHaveTokens(principal: Principal): boolean {
  return principal.isByToken !== true && principalText(principal) !== principalText(ANONYMOUS);
}

/** Parses a principal of a record, such as "User:alice". */
export function parsePrincipal(text: string): Principal {
  const colon = text.indexOf(":");
  return { type: text.slice(0, colon), name: text.slice(colon + 1) };
}
