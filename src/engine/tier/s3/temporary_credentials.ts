/** Caches credentials. They are renewed before they expire, and requests use the old ones meanwhile. */

import type { Logger } from "../../../common/core/logger.ts";
import type { AwsCredentials, IssuedCredentials } from "../../../common/platform/aws.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { StoreError } from "../store/object_store.ts";

/**
 * Credentials are renewed this long before they expire. For short-lived credentials, the margin is reduced to a quarter
 * of their lifetime.
 */
const RENEW_MS = 5 * 60_000;
/**
 * The delay before a failed renewal is retried. New credentials are also used for at least this long, even if they have
 * already expired when they arrive.
 */
const RETRY_MS = 10_000;

export class TemporaryCredentials {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, "warn"> | null;
  readonly #request: () => Promise<IssuedCredentials>;
  #credentials: AwsCredentials | null = null;
  /** The time at which renewal of the credentials begins, on the monotonic clock. */
  #renewFromMs = 0;
  #endMs = 0;
  #requesting: Promise<AwsCredentials> | null = null;

  /** `request` fetches new credentials, and rejects with StoreError if it fails. */
  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Pick<Logger, "warn"> | null },
    request: () => Promise<IssuedCredentials>,
  ) {
    this.#clock = clock;
    this.#logger = logger;
    this.#request = request;
  }

  /**
   * Returns valid credentials. Shortly before they expire, it also starts a renewal in the background. Throws
   * StoreError.
   */
  async get(): Promise<AwsCredentials> {
    const nowMs = this.#clock.monotonicMs();
    const credentials = nowMs < this.#endMs ? this.#credentials : null;
    if (credentials !== null && nowMs < this.#renewFromMs) return credentials;
    if (credentials === null) return await (this.#requesting ??= this.#renew());
    if (this.#requesting !== null) return credentials;
    this.#requesting = this.#renew();
    this.#requesting.catch((error) => {
      if (!(error instanceof StoreError)) throw error;
      this.#logger?.warn("could not renew the credentials for remote storage", { reason: error.message });
      this.#renewFromMs = this.#clock.monotonicMs() + RETRY_MS;
    });
    return credentials;
  }

  async #renew(): Promise<AwsCredentials> {
    const { accessKeyId, secretAccessKey, sessionToken, expiration } = await this.#request()
      .finally(() => this.#requesting = null);
    const lifetimeMs = (expiration?.getTime() || Infinity) - this.#clock.wallMs();
    const nowMs = this.#clock.monotonicMs();
    this.#endMs = nowMs + Math.max(lifetimeMs, RETRY_MS);
    this.#renewFromMs = this.#endMs - Math.min(RENEW_MS, lifetimeMs / 4);
    return this.#credentials = { accessKeyId, secretAccessKey, sessionToken };
  }

  /** Makes the next request fetch new credentials. */
  forget(): void {
    this.#credentials = null;
  }
}
