/** One of the brokers of this machine, as its parent process sees it. */

import { encodeUtf8 } from "../../../../core/bytes/bytes.ts";
import { messageOf } from "../../../../core/errors.ts";
import type { Logger } from "../../../../core/logger.ts";
import { formatAddress } from "../../../../platform/network/address.ts";
import type { Platform } from "../../../../platform/platform.ts";
import type { ChildProcess, Process } from "../../../../platform/process.ts";
import {
  type ChildEnd,
  type SupervisedChild,
  Supervisor,
  withOutput,
} from "../../../../platform/supervisor.ts";
import { ExitCode } from "../../../context.ts";
import { CommandError } from "../../../exit.ts";
import { type Ready, readyIn } from "../ready.ts";
import { APPLIED, type KeeperWord, LEFT } from "./kept_broker.ts";
import { MEMBER_VARIABLE, type MemberPlace } from "./member_settings.ts";

/** The back-off before a broker that has exited is restarted. */
const BACKOFF = { firstMs: 100, maxMs: 30_000 };
/** The time that a graceful stop may take in addition to flushing the logs. */
const STOP_GRACE_MS = 15_000;

export interface MemberParts {
  readonly process: Process;
  readonly platform: Platform;
  readonly logger: Logger;
  /** The secret that the brokers share. */
  readonly key: string;
  /** The settings and routes for each start. */
  plan(): Pick<MemberPlace, "settings" | "routes">;
  /** Whether the current configuration includes this broker. */
  isWanted(): boolean;
  /** Called when the broker serves, after its first start or a restart. */
  onReady(facts: Ready): void;
  /** `log.close.timeout.ms`. */
  readonly closeTimeoutMs: number;
}

export class Member {
  readonly core: number;
  readonly #parts: MemberParts;
  #supervisor: Supervisor | null = null;
  #child: ChildProcess | null = null;
  #isServing = false;
  #hasServed = false;
  /** Whether the broker's directories are empty and the cluster has unregistered it. */
  #hasLeft = false;
  /** Resolves when the broker has left its cluster permanently; null unless it was asked to leave. */
  #left: PromiseWithResolvers<void> | null = null;
  /**
   * Resolves with the error from applying the cluster file, or with null on success. The field itself is null unless
   * the broker was asked to apply the file.
   */
  #applied: PromiseWithResolvers<string | null> | null = null;
  /** Settles the next time that the broker serves. */
  #next = Promise.withResolvers<void>();

  constructor(core: number, parts: MemberParts) {
    this.core = core;
    this.#parts = parts;
  }

  /** Whether it serves now. */
  get isServing(): boolean {
    return this.#isServing;
  }

  /**
   * Starts the process, and restarts it whenever it ends. Resolves when the broker is ready, and throws if its initial
   * start fails. After such a failure the first broker is not restarted, because it has the configured ports and the
   * others need it.
   */
  async start(): Promise<void> {
    const { platform, closeTimeoutMs, logger } = this.#parts;
    this.#supervisor = new Supervisor({
      platform,
      backoff: BACKOFF,
      stopTimeoutMs: closeTimeoutMs + STOP_GRACE_MS,
      start: () => this.#startProcess(),
      onEnded: (end) => this.#onEnded(end),
      onKill: () => logger.error("killing a broker that did not stop in time", { core: this.core }),
    });
    await this.#next.promise;
  }

  /**
   * Stops the broker cleanly and starts it again. Resolves when the broker serves again, or when it is stopped in the
   * meantime.
   */
  async restart(): Promise<void> {
    this.#next = Promise.withResolvers();
    this.#supervisor?.restart();
    await this.#next.promise;
  }

  /**
   * Asks the broker to move its replicas to other brokers, leave its cluster and exit; the request survives restarts.
   * Never resolves if the broker is stopped before it has left.
   */
  async leave(): Promise<void> {
    this.#left ??= Promise.withResolvers();
    this.say("leave");
    await this.#left.promise;
  }

  /**
   * Asks the broker to apply the cluster file; the request survives restarts. Throws `CommandError` when that fails.
   */
  async apply(): Promise<void> {
    this.#applied = Promise.withResolvers();
    this.say("apply");
    const failure = await this.#applied.promise;
    this.#applied = null;
    if (failure !== null) throw new CommandError(failure);
  }

  /** Sends a message to its process, if there is one. */
  say(word: KeeperWord): void {
    void this.#child?.write(encodeUtf8(`${JSON.stringify(word)}\n`));
  }

  /** Stops the broker cleanly after `turn` has resolved. Automatic restarts are disabled immediately. */
  async stop(turn?: Promise<unknown>): Promise<void> {
    this.#supervisor?.retire();
    if (turn !== undefined) await turn;
    this.#next.resolve();
    await this.#supervisor?.stop();
  }

  /** Kills its process. */
  kill(): void {
    void this.#supervisor?.kill();
  }

  /** Throws when the configuration is invalid. */
  #startProcess(): SupervisedChild {
    const { process, plan, isWanted, key } = this.#parts;
    const place: MemberPlace = {
      core: this.core,
      ...plan(),
      isWanted: this.#left === null && isWanted(),
      key,
    };
    this.#child = process.startAgain(process.args, { [MEMBER_VARIABLE]: JSON.stringify(place) });
    const child = withOutput(this.#child, {
      stdout: (line) => this.#onLine(line),
      // Applies backpressure: a slow reader blocks the broker's output, which limits the buffered data.
      stderr: (line) => process.stderr.write(encodeUtf8(`${line}\n`)).catch(() => {}),
    });
    const ended = child.ended.finally(() => {
      this.#child = null;
      this.#isServing = false;
    });
    return { ...child, ended };
  }

  #onLine(line: string): void {
    if (line === LEFT) this.#hasLeft = true;
    if (line.startsWith(APPLIED)) this.#applied?.resolve(JSON.parse(line.slice(APPLIED.length)));
    const facts = readyIn(line);
    if (facts === null) return;
    this.#isServing = this.#hasServed = true;
    this.#parts.onReady(facts);
    this.#next.resolve();
    if (this.#left !== null) this.say("leave");
    if (this.#applied !== null) this.say("apply");
  }

  #onEnded({ code: exitCode, error, pauseMs }: ChildEnd): "later" | "never" {
    const { core } = this;
    const { logger } = this.#parts;
    const code = exitCode ?? ExitCode.WRONG_USAGE;
    if (exitCode === null) {
      logger.error("a broker cannot start with its current configs", { core, reason: messageOf(error) });
    }
    if (!this.#hasServed) {
      this.#next.reject(new CommandError(`broker ${core} of this machine did not start`, code));
      if (core === 1) return "never";
    }
    if (this.#hasLeft) {
      this.#left?.resolve();
      return "never";
    }
    logger.error("a broker exited; restarting it", { core, code, pauseMs });
    return "later";
  }
}

/** Where clients reach a broker, as the log shows it. */
export function shownAddresses({ listeners }: Ready): string {
  return Object.values(listeners).map(formatAddress).join();
}
