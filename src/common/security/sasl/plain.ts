/**
 * The server side of SASL PLAIN (RFC 4616): one token with the user's name and password. Also checks passwords against
 * the users in a listener's JAAS config.
 */

import { refused, type SaslExchange, type SaslStep } from "./exchange.ts";
import { createHash, timingSafeEqual } from "node:crypto";
import type { JaasEntry } from "./jaas.ts";

/**
 * The prefix of the JAAS options that define users for Kafka's PlainLoginModule. For example, `user_alice="..."` sets
 * alice's password.
 */
const USER_PREFIX = "user_";

/** Checks the password of a user. */
export type CheckPassword = (user: string, password: string) => boolean | Promise<boolean>;

const EMPTY = new Uint8Array(0);
/** A separate UTF-8 decoder for credentials. The shared decoder caches strings, and a password must not be cached. */
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Creates the server side of a PLAIN login. As in Kafka, the authorization id must be empty or equal to the user name.
 */
export function plainExchange(check: CheckPassword): SaslExchange {
  return {
    step(token) {
      const parts = utf8.decode(token).split("\0", 4);
      if (parts.length !== 3) {
        return refused(`Invalid SASL/PLAIN response: expected 3 tokens, got ${parts.length}`);
      }
      const [actAs, user, password] = parts as [string, string, string];
      if (user === "") return refused("Authentication failed: username not specified");
      if (password === "") return refused("Authentication failed: password not specified");
      const decide = (isRight: boolean): SaslStep => {
        if (!isRight) return refused("Authentication failed: Invalid username or password");
        if (actAs !== "" && actAs !== user) {
          return refused(
            "Authentication failed: Client requested an authorization id that is different from username",
          );
        }
        const login = { principal: { type: "User", name: user }, expiresAtMs: null };
        return { type: "accepted", token: EMPTY, login };
      };
      const isRight = check(user, password);
      return typeof isRight === "boolean" ? decide(isRight) : isRight.then(decide);
    },
  };
}

export function plainUserCount({ options }: JaasEntry): number {
  return [...options.keys()].filter((name) => name.startsWith(USER_PREFIX)).length;
}

/** Whether `entry` has this password for this user, compared in constant time. */
export function isPlainUser({ options }: JaasEntry, user: string, password: string): boolean {
  const wanted = options.get(`${USER_PREFIX}${user}`);
  const isSame = isSamePassword(wanted ?? "", password);
  return wanted !== undefined && isSame;
}

/** Compares two strings in constant time. */
export function isSamePassword(one: string, other: string): boolean {
  return timingSafeEqual(digest(one), digest(other));
}

/** Hashes a string, because `timingSafeEqual` requires inputs of equal length. */
function digest(text: string): Uint8Array {
  return createHash("sha256").update(text).digest();
}
