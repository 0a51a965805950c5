/**
 * The server side of SASL OAUTHBEARER (RFC 7628) as in Kafka (KIP-255): one message with a token that an identity
 * provider issued.
 *
 * SASL extensions in the message are checked for their syntax, and otherwise ignored.
 */

import { encodeUtf8 } from "../../../core/bytes/bytes.ts";
import { messageOf } from "../../../core/errors.ts";
import { refused, type SaslExchange, type SaslLogin } from "../exchange.ts";
import { KeysUnavailable } from "./provider_keys.ts";

/**
 * Verifies a token and resolves with its login. Rejects with the reason, which is for the log only, or with
 * {@link KeysUnavailable}.
 */
export type CheckToken = (token: string) => Promise<SaslLogin>;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });
const PAIR = /^([A-Za-z]+)=([\x21-\x7e \t\r\n]+)$/;
/** The server's challenge for an invalid token. The client acknowledges it with one byte, and then the login fails. */
const INVALID_TOKEN = '{"status":"invalid_token"}';

export function oauthBearerExchange(check: CheckToken): SaslExchange {
  let reason: string | null = null;
  return {
    async step(clientMessage) {
      if (reason !== null) return refused(INVALID_TOKEN, reason);
      const first = parseFirst(utf8.decode(clientMessage));
      if (typeof first === "string") {
        const message =
          "Authentication failed during authentication due to invalid credentials with SASL mechanism";
        return refused(`${message} OAUTHBEARER`, first);
      }
      try {
        const login = await check(first.token);
        if (first.actAs !== "" && first.actAs !== login.principal.name) {
          return refused(
            "Authentication failed: Client requested an authorization id that is different from the token's " +
              "principal name",
          );
        }
        return { type: "accepted", token: new Uint8Array(0), login };
      } catch (error) {
        if (error instanceof KeysUnavailable) return { type: "undecided", reason: error.message };
        reason = `its token is invalid: ${messageOf(error)}`;
        return { type: "challenge", token: encodeUtf8(INVALID_TOKEN), failure: reason };
      }
    },
  };
}

/**
 * Parses the client's first message, `n,a=USER,^Aauth=Bearer TOKEN^Aname=value^A^A`. Returns an error message if it is
 * malformed.
 */
function parseFirst(text: string): { readonly actAs: string; readonly token: string } | string {
  const parts = text.split("\x01");
  const header = /^n,(?:a=([^,\0]*))?,$/.exec(parts[0]!);
  if (header === null || parts.length < 4 || parts.at(-1) !== "" || parts.at(-2) !== "") {
    return "its OAUTHBEARER message is malformed";
  }
  const pairs = parts.slice(1, -2).map((pair) => PAIR.exec(pair));
  if (pairs.includes(null)) return "an extension of its OAUTHBEARER message is malformed";
  const auth = pairs.find((pair) => pair![1] === "auth")?.[2] ?? "";
  const token = /^bearer +([-_~+/.a-zA-Z0-9]+=*)$/i.exec(auth)?.[1];
  return token === undefined
    ? "its OAUTHBEARER message has no bearer token"
    : { actAs: header[1] ?? "", token };
}
