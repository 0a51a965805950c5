/** One of the brokers of this machine, as the process that keeps them sees it: a process that runs until it is stopped. */

import { backoffMs } from "../../../platform/backoff.ts";
import { encodeUtf8 } from "../../../core/bytes.ts";
import { messageOf } from "../../../core/errors.ts";
import type { Logger } from "../../../core/logger.ts";
import { formatAddress } from "../../../platform/address.ts";
import type { Platform } from "../../../platform/platform.ts";
import type { ChildProcess, Process } from "../../../platform/process.ts";
import { ExitCode } from "../../context.ts";
import { CommandError } from "../../exit.ts";
import { followLines } from "../../lines.ts";
import { type Ready, readyIn } from "../ready.ts";
import { type KeeperWord, LEFT } from "./kept_broker.ts";
import { MEMBER_VARIABLE, type MemberPlace } from "./member_settings.ts";

/** The pauses before a broker that has ended is started again. */
const BACKOFF = { firstMs: 100, maxMs: 30_000 };
/** A broker that has run for this long starts again with the shortest pause. */
const STABLE_MS = 60_000;
/** How much longer than the flush of its logs an orderly end may take. */
const STOP_GRACE_MS = 15_000;

export interface MemberParts {
  readonly process: Process;
  readonly platform: Platform;
  readonly logger: Logger;
  /** The secret that the brokers share. */
  readonly key: string;
  /** The settings and routes for each start. */
  plan(): Pick<MemberPlace, "settings" | "routes">;
  /** Whether the configuration wants it now. */
  isWanted(): boolean;
  /** It serves, for the first time or again. */
  onReady(facts: Ready): void;
  /** `log.close.timeout.ms`. */
  readonly closeTimeoutMs: number;
}

/** How a process of a broker went. */
interface MemberRun {
  readonly code: number;
  /** When it began to serve; null when it never did. */
  readonly readyMs: number | null;
  /** Nothing is left in its directories, and the cluster has forgotten it. */
  readonly hasLeft: boolean;
}

export class Member {
  readonly core: number;
  readonly #parts: MemberParts;
  #child: ChildProcess | null = null;
  /** Since when its process serves. */
  #readyMs: number | null = null;
  /** It is not restarted. */
  #isEnding = false;
  /** It is to end now and to be started again at once. */
  #isRestarting = false;
  /** Resolves when it has left its cluster permanently; null unless it was asked to. */
  #left: PromiseWithResolvers<void> | null = null;
  /** Settled when it serves the next time. */
  #next = Promise.withResolvers<void>();

  constructor(core: number, parts: MemberParts) {
    this.core = core;
    this.#parts = parts;
  }

  /** Whether it serves now. */
  get isServing(): boolean {
    return this.#readyMs !== null;
  }

  /**
   * Starts the process, and restarts it whenever it ends. Resolves when it is ready, and throws when the first start
   * fails. The first broker is not restarted in that case: it has the configured ports, and the others need it.
   */
  async start(): Promise<void> {
    void this.#keep();
    await this.#next.promise;
  }

  /** Ends it in order and starts it again; resolves when it serves, or is stopped meanwhile. */
  async restart(): Promise<void> {
    this.#isRestarting = true;
    this.#next = Promise.withResolvers();
    this.#endSoon();
    await this.#next.promise;
  }

  /**
   * Has it give all that it has to other brokers, leave its cluster and end, however often it is started again meanwhile.
   * Never resolves when it is stopped before that.
   */
  async leave(): Promise<void> {
    this.#left ??= Promise.withResolvers();
    this.say("leave");
    await this.#left.promise;
  }

  /** Sends a message to its process, if there is one. */
  say(word: KeeperWord): void {
    void this.#child?.write(encodeUtf8(`${JSON.stringify(word)}\n`));
  }

  /** Ends it in order, once `turn` has come. From now on it is not started again. */
  async stop(turn?: Promise<unknown>): Promise<void> {
    this.#isEnding = true;
    if (turn !== undefined) await turn;
    this.#next.resolve();
    this.#endSoon();
    await this.#child?.ended;
  }

  /** Ends it at once. */
  kill(): void {
    this.#isEnding = true;
    this.#child?.signal("SIGKILL");
  }

  /** Asks its process to stop, and kills it after a timeout. */
  #endSoon(): void {
    const child = this.#child;
    if (child === null) return;
    const { platform: { timers }, closeTimeoutMs, logger } = this.#parts;
    child.signal("SIGTERM");
    const timer = timers.after(closeTimeoutMs + STOP_GRACE_MS, () => {
      logger.error("killing a broker that does not stop", { core: this.core });
      child.signal("SIGKILL");
    });
    void child.ended.then(() => timer.cancel());
  }

  async #keep(): Promise<void> {
    const { platform: { clock, timers, random }, logger } = this.#parts;
    let hasServed = false;
    for (let failures = 0; !this.#isEnding;) {
      this.#isRestarting = false;
      const { code, readyMs, hasLeft } = await this.#runOnce();
      hasServed ||= readyMs !== null;
      if (!hasServed) {
        this.#next.reject(new CommandError(`broker ${this.core} of this machine did not start`, code));
        if (this.core === 1) return;
      }
      if (this.#isEnding || this.#isRestarting) continue;
      if (hasLeft) return this.#left?.resolve();
      const isStable = readyMs !== null && clock.monotonicMs() - readyMs > STABLE_MS;
      failures = isStable ? 1 : failures + 1;
      const pauseMs = Math.round(backoffMs(failures, BACKOFF, random));
      logger.error("a broker has ended and is started again", { core: this.core, code, pauseMs });
      await timers.sleep(pauseMs);
    }
  }

  /** Runs its process to the end. */
  async #runOnce(): Promise<MemberRun> {
    const { process, platform: { clock }, logger, plan, isWanted, onReady, key } = this.#parts;
    let place: MemberPlace;
    try {
      place = { core: this.core, ...plan(), isWanted: this.#left === null && isWanted(), key };
    } catch (error) {
      logger.error("a broker cannot start as it is configured", {
        core: this.core,
        reason: messageOf(error),
      });
      return { code: ExitCode.WRONG_USAGE, readyMs: null, hasLeft: false };
    }
    const child = process.startAgain(process.args, { [MEMBER_VARIABLE]: JSON.stringify(place) });
    this.#child = child;
    let hasLeft = false;
    const takeLine = (line: string) => {
      if (line === LEFT) hasLeft = true;
      const facts = readyIn(line);
      if (facts === null) return;
      this.#readyMs = clock.monotonicMs();
      onReady(facts);
      this.#next.resolve();
      if (this.#left !== null) this.say("leave");
    };
    // A slow reader blocks the broker's own output, which limits the buffered data.
    const passOn = (line: string) => process.stderr.write(encodeUtf8(`${line}\n`)).catch(() => {});
    const [code] = await Promise.all([
      child.ended,
      followLines(child.stdout, takeLine),
      followLines(child.stderr, passOn),
    ]);
    const readyMs = this.#readyMs;
    this.#child = this.#readyMs = null;
    return { code, readyMs, hasLeft };
  }
}

/** Where clients reach a broker, as the log shows it. */
export function shownAddresses({ listeners }: Ready): string {
  return Object.values(listeners).map(formatAddress).join();
}
