/**
 * The public keys of an identity provider (JWKS). They are fetched at once and refreshed in the background, so that an
 * authentication waits for the provider only if its token needs a key that is not known yet. The remote key set of jose
 * would refuse a new key during its cooldown, and all tokens if a refresh fails.
 */

import type { JSONWebKeySet, JWK } from "jose";
import { messageOf } from "../../../core/errors.ts";
import type { Logger } from "../../../core/logger.ts";
import type { Clock, Random, Timer, Timers } from "../../../platform/platform.ts";
import { backoffMs } from "../../../platform/time/backoff.ts";

/** The source of the keys, and how often they are fetched. */
export interface KeySource {
  /** Resolves with the text of the JWKS. */
  readonly fetch: () => Promise<string>;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Pick<Logger, "error" | "info">;
  readonly refreshMs: number;
  /** The back-off after the first failed fetch, in milliseconds. It doubles with each failure, up to `maxBackoffMs`. */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
}

export interface FetchedKeys {
  readonly keys: JSONWebKeySet;
  /** Counts the fetches from 1. */
  readonly number: number;
}

/** A token cannot be verified now. It may be valid, so its client must be free to try again. */
export class KeysUnavailable extends Error {}

/** The minimum time between two fetches, so that tokens with unknown keys cannot flood the provider. */
const FETCH_PAUSE_MS = 1_000;
/** The longest delay of a timer, in milliseconds. */
const MAX_DELAY_MS = 2_147_483_647;

export class ProviderKeys {
  /** The number of fetches that have started. */
  fetches = 0;
  readonly #source: KeySource;
  #known: FetchedKeys | null = null;
  #failure: { readonly error: Error; readonly count: number; readonly backoffMs: number } | null = null;
  #nextFetchMs = -Infinity;
  #fetching: Promise<FetchedKeys> | null = null;
  #timer: Timer | undefined;
  #isClosed = false;

  /** Begins the first fetch. */
  constructor(source: KeySource) {
    this.#source = source;
    this.#refresh();
  }

  /** Why no token can be verified; null once there are keys. */
  get problem(): string | null {
    return this.#known === null
      ? this.#failure?.error.message ?? "the identity provider has not responded yet"
      : null;
  }

  /** Returns the keys that were fetched last. Rejects with {@link KeysUnavailable} if there are none. */
  async current(): Promise<FetchedKeys> {
    return this.#known ?? await this.#fetch();
  }

  /** Rejects with {@link KeysUnavailable} if the provider fails. */
  async newerThan(outdated: FetchedKeys): Promise<FetchedKeys> {
    return this.#known === outdated ? await this.#fetch() : this.#known!;
  }

  /** Stops the refreshes. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #refresh(): void {
    this.#nextFetchMs = -Infinity;
    // A failed fetch has logged its error and scheduled the next one.
    this.#fetch().catch(() => {});
  }

  /** Concurrent callers share one fetch. */
  #fetch(): Promise<FetchedKeys> {
    return this.#fetching ??= this.#fetchAfterPause().finally(() => this.#fetching = null);
  }

  async #fetchAfterPause(): Promise<FetchedKeys> {
    const { clock, timers, fetch, logger, refreshMs } = this.#source;
    const pauseMs = this.#nextFetchMs - clock.monotonicMs();
    if (pauseMs > 0) {
      // An authentication waits for the end of a short pause, but not of a long one.
      if (this.#failure !== null && this.#failure.backoffMs >= FETCH_PAUSE_MS) throw this.#failure.error;
      await timers.sleep(pauseMs);
    }
    const number = ++this.fetches;
    const startedMs = clock.monotonicMs();
    try {
      this.#known = { keys: parseKeys(await fetch()), number };
      if (this.#failure !== null) logger.info("fetched the identity provider's keys");
      this.#failure = null;
      return this.#known;
    } catch (cause) {
      throw this.#fail(messageOf(cause));
    } finally {
      this.#nextFetchMs = startedMs + (this.#failure?.backoffMs ?? FETCH_PAUSE_MS);
      const delayMs = this.#failure?.backoffMs ?? Math.max(refreshMs, FETCH_PAUSE_MS);
      this.#timer?.cancel();
      if (!this.#isClosed) this.#timer = timers.after(Math.min(delayMs, MAX_DELAY_MS), () => this.#refresh());
    }
  }

  #fail(reason: string): Error {
    const { logger, random, backoffMs: firstMs, maxBackoffMs: maxMs } = this.#source;
    const error = new KeysUnavailable(`cannot fetch the identity provider's keys: ${reason}`);
    if (error.message !== this.#failure?.error.message && !this.#isClosed) {
      const meanwhile = this.#known === null ? "no token can be verified" : "the previous keys stay in use";
      logger.error("cannot fetch the identity provider's keys; retrying", { reason, meanwhile });
    }
    const count = (this.#failure?.count ?? 0) + 1;
    this.#failure = { error, count, backoffMs: backoffMs(count, { firstMs, maxMs }, random) };
    return error;
  }
}

/** Keeps the keys that may verify. Their `key_ops` are removed, because WebCrypto refuses "sign" on a public key. */
function parseKeys(text: string): JSONWebKeySet {
  const set = JSON.parse(text);
  if (!Array.isArray(set?.keys)) throw new Error('the response has no "keys"');
  const keys = (set.keys as JWK[]).flatMap(({ key_ops: operations, ...key }) =>
    operations === undefined || operations.includes("verify") ? [key] : []
  );
  return { keys };
}
