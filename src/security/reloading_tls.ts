/**
 * The TLS context of a server or client, built from configs and files that may change at run time. New connections get
 * the newest certificate; existing connections stay open. An unusable certificate is reported once, and the last good
 * certificate stays in use.
 */

import { X509Certificate } from "node:crypto";
import { messageOf, UsageError } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import type { Disk } from "../platform/disk.ts";
import { every } from "../platform/time/every.ts";
import type { Clock, Timer, Timers } from "../platform/platform.ts";
import type { Tls, TlsContext } from "../platform/network/tls.ts";
import { type SslConfigs, storeFiles, tlsMaterial } from "./ssl_configs.ts";

const DAY_MS = 86_400_000;
/** How long before a certificate expires the daily warnings begin, in milliseconds. */
const EXPIRY_WARNING_MS = 14 * DAY_MS;
/** How often the files are checked for changes, in milliseconds. */
const CHECK_INTERVAL_MS = 2_000;

export interface ReloadingTlsOptions {
  readonly tls: Tls;
  readonly configs: SslConfigs;
  readonly disk: Pick<Disk, "modifiedMs" | "fileSize">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The name of this TLS context in log messages, such as "listener SSL". */
  readonly name: string;
}

export class ReloadingTls {
  readonly #options: ReloadingTlsOptions;
  #context: TlsContext;
  /** The paths, modification times and sizes of the store files when they were last read. */
  #fileFingerprint: string;
  readonly #timer: Timer;
  readonly #listeners: (() => void)[] = [];
  /** When the last expiry warning was logged, in wall-clock milliseconds. */
  #warnedMs = -Infinity;
  /**
   * When a refused, not yet valid certificate is loaded again, in wall-clock milliseconds. Infinity if there is none.
   */
  #pendingFromMs = Infinity;

  private constructor(options: ReloadingTlsOptions, context: TlsContext, state: string) {
    this.#options = options;
    this.#context = context;
    this.#fileFingerprint = state;
    this.#warnOfExpiry();
    this.#timer = every(options.timers, CHECK_INTERVAL_MS, () => {
      if (
        fileFingerprintOf(options) !== this.#fileFingerprint || options.clock.wallMs() >= this.#pendingFromMs
      ) {
        void this.renew();
      }
      this.#warnOfExpiry();
    });
  }

  /** Loads the certificates and starts to watch their files. Throws `UsageError` if the TLS configs are invalid. */
  static async open(options: ReloadingTlsOptions): Promise<ReloadingTls> {
    const state = fileFingerprintOf(options);
    return new ReloadingTls(options, await options.tls.context(await tlsMaterial(options.configs)), state);
  }

  get context(): TlsContext {
    return this.#context;
  }

  /** Calls `listener` whenever the context has changed. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Reloads the TLS configs and files. If that fails, logs an error and keeps the previous certificates. An expired or
   * not yet valid certificate is refused only while the current one is valid.
   */
  async renew(): Promise<void> {
    const { tls, configs, clock, logger, name } = this.#options;
    this.#pendingFromMs = Infinity;
    this.#fileFingerprint = fileFingerprintOf(this.#options);
    try {
      const material = await tlsMaterial(configs);
      if (JSON.stringify(material) === JSON.stringify(this.#context.material)) return;
      const nowMs = clock.wallMs();
      const problem = validityProblem(material.chain, nowMs);
      if (problem !== null && validityProblem(this.#context.material.chain, nowMs) === null) {
        this.#pendingFromMs = problem.validFromMs;
        throw new UsageError(problem.message);
      }
      this.#context = await tls.context(material);
      this.#warnedMs = -Infinity;
      for (const listener of this.#listeners) listener();
      logger.info("loaded new certificates", { for: name });
    } catch (error) {
      logger.error("cannot use the new certificates; keeping the previous ones", {
        for: name,
        reason: messageOf(error),
      });
    }
  }

  close(): void {
    this.#timer.cancel();
  }

  #warnOfExpiry(): void {
    const { clock, logger, name } = this.#options;
    const { chain } = this.#context.material;
    const nowMs = clock.wallMs();
    if (chain === null || nowMs - this.#warnedMs < DAY_MS) return;
    this.#warnedMs = nowMs;
    const until = new X509Certificate(chain).validTo;
    const leftMs = Date.parse(until) - nowMs;
    if (leftMs < 0) {
      logger.error("a certificate has expired; peers will reject it", { for: name, until });
    } else if (leftMs < EXPIRY_WARNING_MS) logger.warn("a certificate expires soon", { for: name, until });
  }
}

/** Says why the first certificate of a chain is not valid now, and when it will be. Returns null if it is valid. */
export function validityProblem(
  chain: string | null,
  nowMs: number,
): { message: string; validFromMs: number } | null {
  if (chain === null) return null;
  const { validFrom, validTo } = new X509Certificate(chain);
  if (nowMs > Date.parse(validTo)) {
    return { message: `the certificate expired on ${validTo}`, validFromMs: Infinity };
  }
  const validFromMs = Date.parse(validFrom);
  return nowMs < validFromMs
    ? { message: `the certificate is not valid before ${validFrom}`, validFromMs }
    : null;
}

function fileFingerprintOf({ configs, disk }: ReloadingTlsOptions): string {
  return storeFiles(configs).map((path) => {
    try {
      return `${path} ${disk.modifiedMs(path)} ${disk.fileSize(path)}`;
    } catch {
      return path;
    }
  }).join();
}
