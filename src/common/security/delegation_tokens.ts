/** Delegation tokens (KIP-48). A token has a public id. Its password is an HMAC that only the cluster can compute. */

import { createHmac } from "node:crypto";
import { ANONYMOUS, type Principal, principalText } from "./principal.ts";

/** The HMAC of a token; `secret` is `delegation.token.secret.key`, the same on all nodes. */
export function tokenHmac(secret: string, tokenId: string): Uint8Array {
  return new Uint8Array(createHmac("sha512", secret).update(tokenId).digest());
}

/**
 * Whether a principal may create and list delegation tokens. Anonymous clients may not, and neither may clients that
 * logged in with a delegation token.
 */
export function mayHaveTokens(principal: Principal): boolean {
  return principal.isByToken !== true && principalText(principal) !== principalText(ANONYMOUS);
}

/** Parses a principal such as "User:alice", as stored in a metadata record. */
export function parsePrincipal(text: string): Principal {
  const colon = text.indexOf(":");
  return { type: text.slice(0, colon), name: text.slice(colon + 1) };
}
