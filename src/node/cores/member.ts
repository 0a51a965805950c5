/**
 * Represents, in the parent process, one of the broker processes that run on this machine.
 *
 * It restarts the process when it exits, sends commands to its standard input, and reads status lines from its standard
 * output. `core` is the broker's number on this machine, starting at 1.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { Platform, Timer } from "../../common/platform/platform.ts";
import type { ChildProcess, Process } from "../../common/platform/process.ts";
import {
  type ChildEnd,
  type SupervisedChild,
  Supervisor,
  withOutput,
} from "../../common/platform/supervisor.ts";
import { every } from "../../common/platform/time/repeater.ts";
import { type Ready, readyIn } from "../ready.ts";
import { MEMBER_VARIABLE, type MemberPlace } from "./member_settings.ts";
import type { MemberState } from "./member_status.ts";
import { APPLIED, LEFT, PONG, type SupervisorCommand } from "./supervised_broker.ts";

/** The exit code of a broker with invalid configs. It also stands for a broker that was not started for that reason. */
const INVALID_CONFIGS = 2;

/** A broker of the machine did not start, or could not apply the cluster file. */
export class MemberError extends Error {
  override readonly name = "MemberError";
  readonly exitCode: number;

  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** The back-off before a broker that has exited is restarted. */
const BACKOFF = { firstMs: 100, maxMs: 30_000 };
/** From this many exits in a row, the log says that a broker keeps crashing. */
const REPEATED_EXITS = 3;
/** The time that a graceful stop may take in addition to flushing the logs. */
const STOP_GRACE_MS = 15_000;

export interface MemberParts {
  readonly process: Process;
  readonly platform: Platform;
  readonly logger: Logger;
  /** The secret that the brokers of this machine share. */
  readonly key: string;
  /** Returns the broker's settings, and what it must know of the others. Called before each start of its process. */
  plan(): Pick<MemberPlace, "settings" | "routes" | "others">;
  /** Whether the current configuration includes this broker. */
  isWanted(): boolean;
  /** Called each time the broker becomes ready to serve requests: after its first start and after each restart. */
  onReady(facts: Ready): void;
  /** Called after each change of {@link Member.state}. */
  onStateChange(): void;
  /** The value of `log.close.timeout.ms`: how long a stopping broker may take to flush its logs. */
  readonly closeTimeoutMs: number;
}

export class Member {
  readonly core: number;
  readonly #parts: MemberParts;
  #supervisor: Supervisor | null = null;
  #child: ChildProcess | null = null;
  #watchdog: Watchdog | null = null;
  #state: MemberState = "starting";
  #hasServed = false;
  /** Whether the broker's directories are empty and the cluster has unregistered it. */
  #hasLeft = false;
  /** Resolves when the broker has left its cluster permanently; null unless it was asked to leave. */
  #left: PromiseWithResolvers<void> | null = null;
  /**
   * Set while the broker is applying the cluster file; otherwise null. The promise resolves with null on success, or
   * with the error message.
   */
  #applied: PromiseWithResolvers<string | null> | null = null;
  /** Resolves the next time that the broker becomes ready. Rejects if its first start fails. */
  #nextReady = Promise.withResolvers<void>();

  constructor(core: number, parts: MemberParts) {
    this.core = core;
    this.#parts = parts;
  }

  get state(): MemberState {
    return this.#state;
  }

  /**
   * Starts the broker's process, and restarts the process whenever it exits. Resolves when the broker is ready.
   *
   * Throws if the initial start fails. In that case:
   * - The machine's first broker is not restarted, and the whole startup fails. That broker has the configured ports,
   *   and the other brokers depend on it.
   * - Any other broker is restarted.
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
    await this.#nextReady.promise;
  }

  /**
   * Stops the broker cleanly and starts it again. Resolves when the broker serves again, or when it is stopped in the
   * meantime.
   */
  async restart(): Promise<void> {
    this.#nextReady = Promise.withResolvers();
    this.#supervisor?.restart();
    await this.#nextReady.promise;
  }

  /**
   * Asks the broker to move its replicas to other brokers, leave its cluster and exit. The request is repeated if the
   * broker restarts. If the broker is stopped before it has left the cluster, the promise never resolves.
   */
  async leave(): Promise<void> {
    this.#left ??= Promise.withResolvers();
    this.say("leave");
    await this.#left.promise;
  }

  /**
   * Asks the broker to apply the cluster file. The request is repeated if the broker restarts. Throws `MemberError` if
   * applying fails.
   */
  async apply(): Promise<void> {
    this.#applied = Promise.withResolvers();
    this.say("apply");
    const failure = await this.#applied.promise;
    this.#applied = null;
    if (failure !== null) throw new MemberError(failure);
  }

  /** Sends a message to the broker's process, if it is running. */
  say(command: SupervisorCommand): void {
    void this.#child?.write(encodeUtf8(`${JSON.stringify(command)}\n`));
  }

  /** Disables automatic restarts at once. Then waits for the promise `after`, and stops the broker gracefully. */
  async stop(after?: Promise<unknown>): Promise<void> {
    this.#supervisor?.retire();
    if (after !== undefined) await after;
    this.#nextReady.resolve();
    await this.#supervisor?.stop();
  }

  /** Kills the broker's process. */
  kill(): void {
    void this.#supervisor?.kill();
  }

  /** Starts the broker's child process. Throws if the configuration is invalid. */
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
      this.#watchdog?.stop();
      if (this.#state !== "crashed") this.#setState("starting");
    });
    return { ...child, ended };
  }

  #onLine(line: string): void {
    if (line === PONG) this.#watchdog?.onResponse();
    if (line === LEFT) this.#hasLeft = true;
    if (line.startsWith(APPLIED)) this.#applied?.resolve(JSON.parse(line.slice(APPLIED.length)));
    const facts = readyIn(line);
    if (facts === null) return;
    this.#hasServed = true;
    this.#parts.onReady(facts);
    this.#setState("ready");
    this.#watch(facts);
    this.#nextReady.resolve();
    if (this.#left !== null) this.say("leave");
    if (this.#applied !== null) this.say("apply");
  }

  #watch({ nodeId }: Ready): void {
    const { platform, logger } = this.#parts;
    const fields = { core: this.core, node: nodeId, pid: this.#child?.pid };
    this.#watchdog = new Watchdog(platform, {
      ping: () => this.say("ping"),
      onChange: (isHung) => {
        if (isHung) logger.error("a broker does not respond; kill its process to have it restarted", fields);
        else logger.info("a broker responds again", fields);
        this.#setState(isHung ? "hung" : "ready");
      },
    });
  }

  #setState(state: MemberState): void {
    this.#state = state;
    this.#parts.onStateChange();
  }

  #onEnded({ code: exitCode, error, attempt, pauseMs }: ChildEnd): "later" | "never" {
    const { core } = this;
    const { logger } = this.#parts;
    const code = exitCode ?? INVALID_CONFIGS;
    if (exitCode === null) {
      logger.error("a broker cannot start with its current configs", { core, reason: messageOf(error) });
    }
    if (!this.#hasServed) {
      this.#nextReady.reject(new MemberError(`broker ${core} of this machine did not start`, code));
      if (core === 1) return "never";
    }
    if (this.#hasLeft) {
      this.#left?.resolve();
      return "never";
    }
    logger.error("a broker exited; restarting it", { core, code, pauseMs });
    if (attempt === REPEATED_EXITS) {
      logger.error("a broker keeps crashing; its earlier lines have the cause", { core });
    }
    this.#setState("crashed");
    return "later";
  }
}

/** Formats a broker's listener addresses for the log. */
export function shownAddresses({ listeners }: Ready): string {
  return Object.values(listeners).map(formatAddress).join();
}

// Notices a broker process that runs but does not respond. It counts its own checks instead of reading a clock, so a
// pause of the whole machine is not blamed on the broker.

const INTERVAL_MS = 2_000;
/** Together these checks take about as long as the session of a broker, after which the controller fences it. */
const MAX_MISSES = 5;

interface Watched {
  ping(): void;
  onChange(isHung: boolean): void;
}

class Watchdog {
  readonly #watched: Watched;
  readonly #timer: Timer;
  /** The number of checks since the last response. Only the first of them sends a ping. */
  #checks = 0;

  constructor(platform: Pick<Platform, "clock" | "timers">, watched: Watched) {
    this.#watched = watched;
    this.#timer = every(platform, INTERVAL_MS, () => {
      const misses = this.#checks++;
      if (misses === 0) watched.ping();
      if (misses === MAX_MISSES) watched.onChange(true);
    });
  }

  onResponse(): void {
    if (this.#checks > MAX_MISSES) this.#watched.onChange(false);
    this.#checks = 0;
  }

  stop(): void {
    this.#timer.cancel();
  }
}
