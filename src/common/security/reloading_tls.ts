/**
 * The TLS context of a server or client, built from configs and files that may change at run time. New connections get
 * the newest certificate; existing connections stay open. An unusable certificate is reported once, and the last good
 * certificate stays in use.
 */

import { UsageError } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import type { Disk } from "../platform/disk.ts";
import { every } from "../platform/time/repeater.ts";
import type { Clock, Timer, Timers } from "../platform/platform.ts";
import type { Tls, TlsContext, TlsMaterial } from "../platform/network/tls.ts";
import { type CertificateExpiry, earliestExpiry, validityProblem } from "./certificates/validity.ts";
import { CredentialFiles } from "./credential_files.ts";
import { type SslConfigs, storeFiles, tlsMaterial } from "./ssl_configs.ts";

const DAY_MS = 86_400_000;
/** How long before a certificate expires the daily warnings begin, in milliseconds. */
export const EXPIRY_WARNING_MS = 14 * DAY_MS;
/** How often the files are checked for changes, in milliseconds. */
const CHECK_INTERVAL_MS = 2_000;

export interface ReloadingTlsOptions {
  readonly tls: Tls;
  readonly configs: SslConfigs;
  readonly disk: Pick<Disk, "modifiedMs" | "fileSize">;
  readonly clock: Clock;
  /** With timers, the files and the expiry are watched, as a server needs. A client calls `current` instead. */
  readonly timers?: Timers;
  readonly logger: Logger;
  /** The name of this TLS context in log messages, such as "listener SSL". */
  readonly name: string;
  /** Returns why new certificates must not replace the ones in use, or null. */
  renewalProblem?(next: TlsMaterial, previous: TlsMaterial): string | null;
}

export class ReloadingTls {
  readonly #options: ReloadingTlsOptions;
  #files!: CredentialFiles<TlsContext>;
  #expiry: CertificateExpiry | null = null;
  #timer: Timer | undefined;
  readonly #listeners: (() => void)[] = [];
  /** When the last expiry warning was logged, in wall-clock milliseconds. */
  #warnedMs = -Infinity;

  private constructor(options: ReloadingTlsOptions) {
    this.#options = options;
  }

  /** Loads the certificates. Throws `UsageError` if the TLS configs are invalid. */
  static async open(options: ReloadingTlsOptions): Promise<ReloadingTls> {
    const { configs, disk, logger, name, timers } = options;
    const tls = new ReloadingTls(options);
    tls.#files = await CredentialFiles.open<TlsContext>({
      what: "certificates",
      disk,
      logger: { error: (message, fields) => logger.error(message, { for: name, ...fields }) },
      paths: () => storeFiles(configs),
      load: (previous) => tls.#load(previous),
      onChange() {
        for (const listener of tls.#listeners) listener();
        logger.info("loaded new certificates", { for: name });
      },
    });
    if (timers !== undefined) tls.#watch(timers);
    return tls;
  }

  /** The context that was loaded last. */
  get context(): TlsContext {
    return this.#files.value;
  }

  /** Why the newest files are not in use; null if they are. */
  get failure(): string | null {
    return this.#files.failure;
  }

  /** The certificate of the chain that expires first; null without a chain. */
  get expiry(): CertificateExpiry | null {
    return this.#expiry;
  }

  /** Loads the files again if they have changed, or were unusable. Never rejects. */
  current(): Promise<TlsContext> {
    return this.#files.current();
  }

  /** Calls `listener` whenever the context has changed. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Reloads the TLS configs and files. If that fails, logs an error and keeps the previous certificates. */
  renew(): Promise<void> {
    return this.#files.reload();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #watch(timers: Timers): void {
    this.#warnOfExpiry();
    this.#timer = every({ clock: this.#options.clock, timers }, CHECK_INTERVAL_MS, () => {
      void this.current();
      this.#warnOfExpiry();
    });
  }

  /** An expired or otherwise unfit certificate is refused only while the previous one is valid. */
  async #load(previous: TlsContext | undefined): Promise<TlsContext> {
    const { tls, configs, clock } = this.#options;
    const material = await tlsMaterial(configs);
    if (previous !== undefined) {
      if (JSON.stringify(material) === JSON.stringify(previous.material)) return previous;
      const problem = validityProblem(material.chain, clock.wallMs()) ??
        this.#options.renewalProblem?.(material, previous.material);
      if (problem && validityProblem(previous.material.chain, clock.wallMs()) === null) {
        throw new UsageError(problem);
      }
    }
    const context = await tls.context(material);
    this.#expiry = earliestExpiry(material);
    this.#warnedMs = -Infinity;
    return context;
  }

  #warnOfExpiry(): void {
    const { clock, logger, name } = this.#options;
    if (this.#expiry === null) return;
    const { subject, atMs } = this.#expiry;
    const nowMs = clock.wallMs();
    const hasJustExpired = this.#warnedMs <= atMs && atMs < nowMs;
    if (atMs - nowMs >= EXPIRY_WARNING_MS || (nowMs - this.#warnedMs < DAY_MS && !hasJustExpired)) return;
    this.#warnedMs = nowMs;
    const fields = { for: name, subject, until: new Date(atMs).toISOString() };
    if (atMs < nowMs) logger.error("a certificate has expired; peers will reject it", fields);
    else logger.warn("a certificate expires soon", fields);
  }
}
