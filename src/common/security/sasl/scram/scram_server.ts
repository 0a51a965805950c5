/** The server side of SCRAM-SHA-256 and -512 (RFC 5802), with Kafka's extension for delegation tokens (KIP-48). */

import { encodeUtf8 } from "../../../core/bytes/bytes.ts";
import type { Principal } from "../../principal.ts";
import { refused, type SaslExchange, type SaslStep } from "../exchange.ts";
import {
  hmac,
  isSameKey,
  type ScramCredential,
  type ScramMechanism,
  storedKeyOf,
  xor,
} from "./scram_keys.ts";
import { type ClientFirst, parseClientFinal, parseClientFirst } from "./scram_messages.ts";

/** The user account as which a SCRAM client authenticates. */
export interface ScramAccount {
  readonly principal: Principal;
  readonly credential: ScramCredential;
  /** The expiry time of the credential, in Unix milliseconds. Null if it never expires. */
  readonly expiresAtMs: number | null;
  /**
   * True for the dummy account of an unknown user. A login to this account can succeed only with the {@link peer}
   * credential, never with `credential`.
   */
  readonly isMadeUp: boolean;
  /**
   * A second credential that is also accepted, for logins between nodes. It has the same salt and iteration count as
   * `credential`.
   */
  readonly peer?: ScramCredential;
}

/**
 * Looks up an account by name. For an unknown name it returns a dummy account, so that clients cannot find out which
 * users exist.
 */
export type FindAccount = (
  name: string,
  options: { readonly isToken: boolean },
) => ScramAccount | Promise<ScramAccount>;

/** The size of a nonce; Kafka's nonce has the same number of bits. */
const NONCE_BYTES = 18;
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** The state that the server keeps while it waits for the client's final SCRAM message. */
interface Challenge {
  readonly account: ScramAccount;
  readonly nonce: string;
  /**
   * The client's first message followed by the server's first message. This text is part of the input for the client's
   * proof.
   */
  readonly firstMessages: string;
}

export function scramExchange(
  mechanism: ScramMechanism,
  find: FindAccount,
  randomBytes: (length: number) => Uint8Array,
): SaslExchange {
  const invalid = (reason: string) =>
    refused(
      `Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism.name}`,
      reason,
    );
  let challenge: Challenge | null = null;

  const challengeClient = (first: ClientFirst, account: ScramAccount): SaslStep => {
    if (first.actAs !== "" && first.actAs !== first.user) {
      return refused(
        "Authentication failed: Client requested an authorization id that is different from username",
      );
    }
    const { salt, iterations } = account.credential;
    const nonce = `${first.nonce}${randomBytes(NONCE_BYTES).toBase64()}`;
    const serverFirst = `r=${nonce},s=${salt.toBase64()},i=${iterations}`;
    challenge = { account, nonce, firstMessages: `${first.bare},${serverFirst}` };
    return { type: "challenge", token: encodeUtf8(serverFirst) };
  };

  const verifyProof = (text: string, { account, nonce, firstMessages }: Challenge): SaslStep => {
    const final = parseClientFinal(text);
    if (final === null) return invalid("its last SCRAM message is malformed");
    // Compares only the end of the nonce, because librdkafka up to 2.1 sends its client nonce twice at the start. This
    // is safe, because the client's proof also covers the server's first message, which contains the correct nonce.
    if (!final.nonce.endsWith(nonce)) {
      return invalid("its last SCRAM message belongs to another authentication exchange");
    }
    const authMessage = `${firstMessages},${final.withoutProof}`;
    const isProven = ({ storedKey }: ScramCredential) => {
      const clientKey = xor(final.proof, hmac(mechanism, storedKey, authMessage));
      return isSameKey(storedKeyOf(mechanism, clientKey), storedKey);
    };
    const { credential, peer, isMadeUp, principal } = account;
    const isPeer = peer !== undefined && isProven(peer);
    const isRight = isProven(credential);
    if (!isPeer && isMadeUp) return invalid("there is no such user");
    if (!isPeer && !isRight) return invalid(`wrong password of user ${JSON.stringify(principal.name)}`);
    const signature = hmac(mechanism, (isPeer ? peer : credential).serverKey, authMessage).toBase64();
    const login = { principal: account.principal, expiresAtMs: account.expiresAtMs };
    return { type: "accepted", token: encodeUtf8(`v=${signature}`), login };
  };

  return {
    step(token) {
      const text = utf8.decode(token);
      if (challenge !== null) return verifyProof(text, challenge);
      const first = parseClientFirst(text);
      if (first === null) return invalid("its first SCRAM message is malformed");
      const isToken = first.extensions.get("tokenauth")?.toLowerCase() === "true";
      const account = find(first.user, { isToken });
      return account instanceof Promise
        ? account.then((found) => challengeClient(first, found))
        : challengeClient(first, account);
    },
  };
}
