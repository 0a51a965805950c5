/** The process of an application that uses `sluice/client`. It can compute, and it watches what the client writes. */

import type { ClusterOptions } from "../../../../src/client/cluster.ts";
import type { Logger } from "../../../../src/common/core/logger.ts";
import type { ClientAccess } from "../../../../src/package/client/access.ts";
import { connectWith } from "../../../../src/package/client/client.ts";
import type { Client, ConnectOptions } from "../../../../src/package/client/index.d.cts";
import type { Network } from "../../../../src/common/platform/network/network.ts";
import type { Clock, Timer, Timers } from "../../../../src/common/platform/platform.ts";
import type { Life } from "../../life.ts";
import type { Boot } from "../../machine.ts";
import { SimLogger } from "../../sim_logger.ts";
import type { ClientContext } from "../client_context.ts";
import { clusterOptions } from "../streams/client_cluster.ts";

/** A time limit counts as broken after so many more steps. A frozen process uses up only one of them. */
const GRACE_STEPS = 4;
const GRACE_STEP_MS = 300;
/** How long an application may compute before the client lets timers and sockets have their turn. */
const MAX_TURN_MS = 500;

export class ApplicationHost {
  readonly life: Life;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Aborted when the application shall end in order. */
  readonly stopping = new AbortController();
  warnings = 0;
  /** Called with all bytes that the client writes to a connection, and again with the rest of a partial write. */
  onWrite: (bytes: Uint8Array) => void = () => {};
  readonly #context: ClientContext;
  readonly #boot: Boot;
  /** The simulated clock stands still within a turn. An application that computes runs ahead of it, up to this time. */
  #busyUntilMs = -Infinity;

  constructor(context: ClientContext, boot: Boot) {
    const { clock, timers } = boot.platform;
    this.#context = context;
    this.#boot = boot;
    this.life = boot.life;
    this.clock = { wallMs: () => clock.wallMs(), monotonicMs: () => clock.monotonicMs() + this.#aheadMs };
    this.timers = {
      after: (ms, task) => timers.after(this.#aheadMs + ms, task),
      sleep: (ms) => timers.sleep(this.#aheadMs + ms),
      yield: () => timers.yield(),
    };
  }

  get #aheadMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#boot.platform.clock.monotonicMs());
  }

  connect(clientId: string, options: ConnectOptions): Promise<Client> {
    const usual = clusterOptions(this.#context, clientId, this.#boot);
    const { clock, timers } = this;
    const cluster: ClusterOptions = {
      ...usual,
      clock,
      timers,
      network: this.#watched(usual.network),
      logger: this.#logger(),
    };
    // Only the schema registry needs the settings.
    return connectWith({ cluster, settings: {} as ClientAccess["settings"] }, options);
  }

  /** Takes processor time without waiting for anything. */
  compute(ms: number): void {
    const { scheduler, findings } = this.#context.world;
    this.#busyUntilMs = this.clock.monotonicMs() + ms;
    this.life.pauseUntil(scheduler.nowUs + Math.ceil(1001 * this.#aheadMs));
    findings.require(
      this.#aheadMs < MAX_TURN_MS,
      "a loop that only computes lets timers run",
      () => this.life.name,
    );
  }

  /** Calls `task` when the process has certainly run for `ms`, unless the result is cancelled before. */
  afterRunning(ms: number, task: () => void): Timer {
    const step = (left: number) => {
      if (left === 0) task();
      else timer = this.timers.after(GRACE_STEP_MS, () => step(left - 1));
    };
    let timer = this.timers.after(ms, () => step(GRACE_STEPS));
    return { cancel: () => timer.cancel() };
  }

  /** Returns `call`, and reports a finding unless it settles within `limitMs`. */
  inTime<T>(what: string, limitMs: number, call: Promise<T>): Promise<T> {
    const timer = this.afterRunning(limitMs, () => {
      const detail = `${this.life.name}: ${what} takes more than ${limitMs} ms`;
      this.#context.world.findings.report("each call settles within its time limit", detail);
    });
    return call.finally(() => timer.cancel());
  }

  #logger(): Logger {
    const logger = new SimLogger(this.#context.world, this.life, () => false);
    const warn = logger.warn.bind(logger);
    logger.warn = (message, fields) => {
      this.warnings++;
      warn(message, fields);
    };
    return logger;
  }

  #watched(network: Network): Network {
    return {
      listen: (address, options) => network.listen(address, options),
      connect: async (address, options) => {
        const connection = await network.connect(address, options);
        const write = connection.write.bind(connection);
        connection.write = (bytes) => {
          this.onWrite(bytes);
          return write(bytes);
        };
        const writeNow = connection.writeNow?.bind(connection);
        if (writeNow !== undefined) {
          connection.writeNow = (bytes, length) => {
            this.onWrite(bytes.subarray(0, length));
            return writeNow(bytes, length);
          };
        }
        return connection;
      },
    };
  }
}
