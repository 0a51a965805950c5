/**
 * The cluster's user accounts, as stored in the metadata log. SCRAM, PLAIN and HTTP logins all verify passwords against
 * the stored SCRAM credentials. The exception is PLAIN on a listener that has its own user list.
 */

import { createHmac } from "node:crypto";
import { BoundedMap } from "../../common/core/collections/bounded_map.ts";
import { LimitedRuns } from "../../common/core/work/limited_runs.ts";
import { type MetadataImage, scramKey } from "../../common/metadata/image.ts";
import { hasScramCredential } from "../../common/metadata/users.ts";
import type { Random } from "../../common/platform/platform.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import { parsePrincipal, tokenHmac } from "../../common/security/delegation_tokens.ts";
import { type Principal, principalText } from "../../common/security/principal.ts";
import type { PasswordLogin } from "../../common/security/sasl/client_login.ts";
import {
  clientKeyOf,
  credentialOf,
  DEFAULT_ITERATIONS,
  isSameKey,
  SALT_BYTES,
  saltPassword,
  SCRAM_MECHANISMS,
  type ScramCredential,
  type ScramMechanism,
  storedKeyOf,
} from "../../common/security/sasl/scram/scram_keys.ts";
import type { ScramAccount } from "../../common/security/sasl/scram/scram_server.ts";
import type { Server } from "../../engine/server/server.ts";
import type { NodeContext } from "../node_context.ts";

/**
 * The maximum number of concurrent password hashes. Each blocks a pool thread for milliseconds, and file I/O needs
 * those threads too.
 */
const MAX_CONCURRENT_HASHES = 2;
/**
 * The maximum number of verified passwords that are cached. The cache avoids hashing the password for every HTTP
 * request.
 */
const MAX_CACHED_PASSWORDS = 1_000;

export class Accounts {
  readonly #image: () => MetadataImage;
  /**
   * A random HMAC key, created at startup. It is used to derive fake credentials for unknown users, token salts and
   * password digests.
   */
  readonly #secret: Uint8Array;
  readonly #verifiedPasswords = new BoundedMap<string, true>(MAX_CACHED_PASSWORDS);
  readonly #tokenSecret: () => string | null;
  /**
   * The SCRAM credentials of delegation tokens, cached by mechanism and token id, so that each is computed only once.
   */
  readonly #tokens = new BoundedMap<string, Promise<ScramCredential>>(MAX_CACHED_PASSWORDS);
  /**
   * Caches the last SCRAM credential that {@link findPeer} computed. `key` consists of the mechanism, salt and
   * iteration count.
   */
  #peer: { readonly key: string; readonly credential: Promise<ScramCredential> } | null = null;
  readonly #hashing = new LimitedRuns(MAX_CONCURRENT_HASHES);

  /** `tokenSecret` is the key that signs delegation tokens; null when they are disabled. */
  constructor(image: () => MetadataImage, random: Random, tokenSecret: () => string | null) {
    this.#image = image;
    this.#tokenSecret = tokenSecret;
    this.#secret = random.bytes(32);
  }

  /** Returns the account of the user `name`. For an unknown name, returns a deterministic fake account. */
  find(mechanism: ScramMechanism, name: string): ScramAccount {
    const principal = { type: "User", name };
    const credential = this.#image().scramCredentials.get(scramKey(name, mechanism.type));
    if (credential !== undefined) return { principal, credential, expiresAtMs: null, isMadeUp: false };
    const salt = this.#digest(`salt of ${name}`).subarray(0, SALT_BYTES);
    const key = this.#digest(name).subarray(0, mechanism.keyBytes);
    const made = { salt, storedKey: key, serverKey: key, iterations: DEFAULT_ITERATIONS };
    return { principal, credential: made, expiresAtMs: null, isMadeUp: true };
  }

  /**
   * Returns the account with which nodes log in to controllers. Two passwords are accepted: the password in the
   * metadata log, and the password in this node's configs.
   *
   * Accepting only the first could cause a deadlock. Controllers cannot update their metadata without a quorum leader,
   * and they cannot elect a leader without logging in to each other.
   */
  async findPeer(mechanism: ScramMechanism, { user, password }: PasswordLogin): Promise<ScramAccount> {
    const account = this.find(mechanism, user);
    const { credential } = account;
    const key = `${mechanism.name} ${credential.salt.toBase64()} ${credential.iterations}`;
    if (this.#peer?.key !== key) {
      const made = this.#hashPassword(mechanism, password, credential);
      this.#peer = { key, credential: made.then((one) => credentialOf(mechanism, one, credential)) };
    }
    return { ...account, peer: await this.#peer.credential };
  }

  /**
   * Returns the account for a login with a delegation token. Its principal is the token's owner, and its password is
   * the token's HMAC (KIP-48).
   */
  async findToken(mechanism: ScramMechanism, tokenId: string, nowMs: number): Promise<ScramAccount> {
    const token = this.#image().delegationTokens.get(tokenId);
    const secret = this.#tokenSecret();
    if (token === undefined || secret === null || nowMs > token.expirationTimestamp) {
      return { ...this.find(mechanism, tokenId), isMadeUp: true };
    }
    const key = `${mechanism.name} ${tokenId}`;
    let credential = this.#tokens.get(key);
    if (credential === undefined) {
      const salted = { salt: this.#digest(key).subarray(0, SALT_BYTES), iterations: DEFAULT_ITERATIONS };
      const password = tokenHmac(secret, tokenId).toBase64();
      credential = this.#hashPassword(mechanism, password, salted).then((one) =>
        credentialOf(mechanism, one, salted)
      );
      this.#tokens.set(key, credential);
    }
    const principal = { ...parsePrincipal(token.owner), isByToken: true };
    return {
      principal,
      credential: await credential,
      expiresAtMs: token.expirationTimestamp,
      isMadeUp: false,
    };
  }

  /**
   * Whether the user has this password, for the SCRAM mechanism `only` or else the first one that the user has. The
   * check takes the same time for an unknown user.
   */
  async check(name: string, password: string, only?: string): Promise<boolean> {
    const accounts = SCRAM_MECHANISMS.filter((one) => only === undefined || one.name === only).map((
      mechanism,
    ) => ({ mechanism, ...this.find(mechanism, name) }));
    const { mechanism, credential, isMadeUp } = accounts.find((one) => !one.isMadeUp) ?? accounts[0]!;
    const known = this.#digest(`${name.length} ${name}${password}`, credential.storedKey).toString("base64");
    if (this.#verifiedPasswords.has(known)) return true;
    const isRight = await this.#hasPassword(mechanism, credential, password) && !isMadeUp;
    if (isRight) this.#remember(known);
    return isRight;
  }

  /**
   * Returns a digest that changes when the user's password changes, but does not reveal the password. Returns null for
   * an unknown user.
   */
  digestOf(name: string): string | null {
    const { scramCredentials } = this.#image();
    const keys = SCRAM_MECHANISMS.flatMap(({ type }) => scramCredentials.get(scramKey(name, type)) ?? [])
      .map(({ storedKey }) => storedKey.toBase64());
    return keys.length === 0 ? null : this.#digest([name, ...keys].join(" ")).toString("base64");
  }

  /** Returns a function that tells whether a user has been deleted since this call. */
  watchDeletions(): (name: string) => boolean {
    const { scramCredentials } = this.#image();
    return (name) => {
      const image = this.#image();
      if (image.scramCredentials === scramCredentials) return false;
      return hasScramCredential({ scramCredentials }, name) && !hasScramCredential(image, name);
    };
  }

  async #hasPassword(
    mechanism: ScramMechanism,
    credential: ScramCredential,
    password: string,
  ): Promise<boolean> {
    const salted = await this.#hashPassword(mechanism, password, credential);
    return isSameKey(storedKeyOf(mechanism, clientKeyOf(mechanism, salted)), credential.storedKey);
  }

  /** Computes the salted password hash on another thread. The number of concurrent hashes is limited. */
  #hashPassword(
    mechanism: ScramMechanism,
    password: string,
    salted: Pick<ScramCredential, "salt" | "iterations">,
  ): Promise<Uint8Array> {
    return this.#hashing.run(() => saltPassword(mechanism, password, salted));
  }

  /**
   * Caches a verified password. `known` is a digest that includes the user's stored key, so a password change
   * invalidates the entry.
   */
  #remember(known: string): void {
    this.#verifiedPasswords.set(known, true);
  }

  #digest(text: string, more: Uint8Array = new Uint8Array(0)) {
    return createHmac("sha512", this.#secret).update(text).update(more).digest();
  }
}

// Watches the metadata, and closes a user's SASL connections when the user's last SCRAM credential is deleted. Kafka
// leaves them open until their clients authenticate again. A connection on which one user impersonates another closes
// with either of them.

function deletedUsers(before: MetadataImage, after: MetadataImage): Set<string> {
  const { removed } = after.scramCredentials.changesSince(before.scramCredentials);
  return new Set(removed.map(({ name }) => name).filter((name) => !hasScramCredential(after, name)));
}

export function closeRevokedConnections(
  { logins }: NodeContext,
  quorum: MetadataQuorum,
  servers: readonly Server[],
): void {
  let previous = quorum.image;
  quorum.onImage((image) => {
    const before = previous;
    previous = image;
    if (image.scramCredentials === before.scramCredentials) return;
    const deleted = deletedUsers(before, image);
    // If the nodes' own user is deleted by mistake, they must stay connected, so that it can be created again.
    if (image.brokers.size > 1) deleted.delete(logins.brokers?.who?.user ?? "");
    if (deleted.size === 0) return;
    // A deleted user may have created tokens for others. Clients with another token of those owners reconnect.
    const owners = new Set(
      image.delegationTokens.changesSince(before.delegationTokens).removed.map(({ owner }) => owner),
    );
    const isRevoked = (user: Principal) =>
      deleted.has(user.name) || (user.isByToken === true && owners.has(principalText(user)));
    for (const connection of servers.flatMap((server) => [...server.connections])) {
      const { principal, gate } = connection;
      // The name in a client certificate is not a SCRAM user.
      const authenticated = gate === null ? [] : [principal.via ?? principal];
      const impersonated = principal.via === undefined ? [] : [principal];
      if ([...authenticated, ...impersonated].some(isRevoked)) connection.drain();
    }
  });
}
