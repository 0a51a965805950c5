/**
 * The client side of SASL: the interface with which nodes and commands authenticate to a broker, and its
 * implementations for PLAIN and SCRAM.
 */

import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import type { Address } from "../../platform/network/network.ts";
import {
  clientKeyOf,
  hmac,
  isSameKey,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  saltPassword,
  type ScramMechanism,
  scramMechanism,
  storedKeyOf,
  xor,
} from "./scram/scram_keys.ts";
import { decodeAttribute, parseServerFirst, saslName } from "./scram/scram_messages.ts";

/** The client's side of one SASL exchange in progress. */
export interface ClientExchange {
  /**
   * Takes the server's last token, which is null in the first call. Returns the client's next token, or null when the
   * login is complete. Throws or rejects with an `Error` if the server's message or signature is invalid.
   */
  step(serverToken: Uint8Array | null): Uint8Array | null | Promise<Uint8Array | null>;
}

/** A SASL mechanism with credentials, from which a client starts logins. */
export interface ClientLogin {
  readonly mechanism: string;
  /**
   * The user name and password of this login. Null or omitted if the mechanism uses other credentials, such as OAuth
   * tokens.
   */
  readonly who?: PasswordLogin | null;
  /** Starts a SASL exchange. `server` is the broker's address, if the client knows it. */
  begin(server?: Address): ClientExchange;
  /**
   * Switches to another SASL mechanism after the server has rejected the current mechanism or the credentials. Returns
   * false if no other mechanism is available. Throws an `Error` if the only alternative is unsafe, such as PLAIN to a
   * remote server without TLS.
   */
  choose?(refused: RefusedMechanism, address: Address): boolean;
}

/** A SASL mechanism that the server rejected, and the mechanisms that it offers instead. */
export interface RefusedMechanism {
  readonly mechanism: string;
  readonly offered: readonly string[];
  /** Whether the server supports the mechanism, but has rejected the credentials. */
  readonly isOffered?: boolean;
}

/** A user name and its password. */
export interface PasswordLogin {
  readonly user: string;
  readonly password: string;
  /**
   * Returns the password for the next authentication, if it may be renewed. A password command runs again only if its
   * last result is passed as `doubted`.
   */
  readonly currentPassword?: (doubted?: string) => Promise<string>;
  /** Whether the name and password are the id and the HMAC of a delegation token (KIP-48). */
  readonly isToken?: boolean;
}

export function isScram(mechanism: string): boolean {
  return scramMechanism(mechanism) !== undefined;
}

/** Restricts a login to SCRAM, even if the server asks for PLAIN or another connection switches to it. */
export function withScramOnly(login: ClientLogin): ClientLogin {
  return {
    get mechanism() {
      return login.mechanism;
    },
    begin(server) {
      if (isScram(login.mechanism)) return login.begin(server);
      throw new Error(`${login.mechanism} would reveal the credentials to an unverified server`);
    },
    choose: (refused, address) =>
      login.choose?.({ ...refused, offered: refused.offered.filter(isScram) }, address) ?? false,
  };
}

export function plainLogin(who: PasswordLogin): ClientLogin {
  const tokenOf = (password: string) => encodeUtf8(`\0${who.user}\0${password}`);
  return {
    mechanism: "PLAIN",
    who,
    begin: () => ({
      step: (serverToken) =>
        serverToken === null ? who.currentPassword?.().then(tokenOf) ?? tokenOf(who.password) : null,
    }),
  };
}

/**
 * The maximum SCRAM iteration count that the client accepts from a server. It is far above any real Kafka credential; a
 * higher count would only waste CPU time.
 */
const MAX_CLIENT_ITERATIONS = 100 * MAX_ITERATIONS;
const NONCE_BYTES = 18;
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Logs in with SCRAM. The salted password is cached, so that only the first connection has to compute it. */
export function scramLogin(
  name: "SCRAM-SHA-256" | "SCRAM-SHA-512",
  login: PasswordLogin,
  randomBytes: (length: number) => Uint8Array,
): ClientLogin {
  const mechanism = scramMechanism(name)!;
  const keys = new SaltedPasswords(mechanism);
  const begin = (): ClientExchange => {
    const nonce = randomBytes(NONCE_BYTES).toBase64();
    const bare = `n=${saslName(login.user)},r=${nonce}${login.isToken === true ? ",tokenauth=true" : ""}`;
    let signature: Uint8Array | null = null;
    return {
      async step(serverToken) {
        if (serverToken === null) return encodeUtf8(`n,,${bare}`);
        const text = utf8.decode(serverToken);
        if (signature !== null) {
          const theirs = /^v=([^,]+)/.exec(text)?.[1];
          if (theirs !== undefined && isSameKey(decodeAttribute(theirs), signature)) return null;
          throw new Error("cannot authenticate with SCRAM: invalid server signature");
        }
        const first = parseServerFirst(text);
        if (first === null || !first.nonce.startsWith(nonce) || first.iterations > MAX_CLIENT_ITERATIONS) {
          throw new Error("cannot authenticate with SCRAM: invalid first message from the server");
        }
        // With few iterations, the server could guess the password from the client's proof.
        if (first.iterations < MIN_ITERATIONS) {
          throw new Error(
            `cannot authenticate with SCRAM: the server asks for an iteration count of ${first.iterations}; ` +
              `expected at least ${MIN_ITERATIONS}`,
          );
        }
        const password = login.currentPassword ? await login.currentPassword() : login.password;
        const salted = await keys.of(password, first);
        const withoutProof = `c=biws,r=${first.nonce}`;
        const authMessage = `${bare},${text},${withoutProof}`;
        const clientKey = clientKeyOf(mechanism, salted);
        const proof = xor(clientKey, hmac(mechanism, storedKeyOf(mechanism, clientKey), authMessage));
        signature = hmac(mechanism, hmac(mechanism, salted, "Server Key"), authMessage);
        return encodeUtf8(`${withoutProof},p=${proof.toBase64()}`);
      },
    };
  };
  return { mechanism: name, who: login, begin };
}

/** Caches the last salted password. One entry is enough, because all brokers of a cluster use the same salt. */
class SaltedPasswords {
  readonly #mechanism: ScramMechanism;
  #last: { readonly inputs: string; readonly key: Promise<Uint8Array> } | null = null;

  constructor(mechanism: ScramMechanism) {
    this.#mechanism = mechanism;
  }

  of(password: string, { salt, iterations }: { salt: Uint8Array; iterations: number }): Promise<Uint8Array> {
    const inputs = `${salt.toBase64()} ${iterations} ${password}`;
    if (this.#last?.inputs !== inputs) {
      this.#last = { inputs, key: saltPassword(this.#mechanism, password, { salt, iterations }) };
    }
    return this.#last.key;
  }
}
