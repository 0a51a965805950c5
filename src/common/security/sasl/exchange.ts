/**
 * The interface between a SASL mechanism and a connection. Client and server exchange tokens until the login succeeds
 * or fails (RFC 4422).
 */

import type { Principal } from "../principal.ts";

/** An authenticated client. */
export interface SaslLogin {
  readonly principal: Principal;
  /** The expiry time of the credentials, in Unix milliseconds. Null if they never expire. */
  readonly expiresAtMs: number | null;
}

/** The result of evaluating one SASL token from the client. */
export type SaslStep =
  /** The client must respond to `token`. If `failure` is set, the login fails for that reason after the response. */
  | { readonly type: "challenge"; readonly token: Uint8Array; readonly failure?: string }
  | { readonly type: "accepted"; readonly token: Uint8Array; readonly login: SaslLogin }
  /** The credentials cannot be checked now. The connection closes without an error, which clients would not retry. */
  | { readonly type: "undecided"; readonly reason: string }
  /**
   * The login failed. `message` is sent to the client, so it must not contain secrets or reveal whether the user
   * exists.
   */
  | {
    readonly type: "refused";
    readonly message: string;
    /** More details, for the log only. */
    readonly reason?: string;
  };

/** The server side of one login. */
export interface SaslExchange {
  /** Handles the client's next token. The token's buffer is reused after the call. Never throws or rejects. */
  step(token: Uint8Array): SaslStep | Promise<SaslStep>;
}

/** Builds the result for a failed login. `message` is sent to the client; `reason` is only logged. */
export function refused(message: string, reason?: string): SaslStep {
  return reason === undefined ? { type: "refused", message } : { type: "refused", message, reason };
}
