/**
 * A node of a demo cluster, in its own process. It runs a broker as `sluice broker` does, but on a network that the
 * parent process can disconnect. The parent sends one command per line on standard input. When that input ends, the
 * parent has exited, and the node exits too.
 */

import type { Planner } from "../../tools/admin/cluster_file/section.ts";
import { assert } from "../../common/core/assert.ts";
import {
  type DemoNodeSettings,
  SETTINGS_VARIABLE,
  type SupervisorCommand,
} from "../../node/local_cluster/node_settings.ts";
import { SupervisedProcess } from "../../node/cores/supervised_process.ts";
import { linesOf } from "../../common/platform/lines.ts";
import {
  type Address,
  type Connection,
  type ConnectOptions,
  type Listener,
  type ListenOptions,
  type Network,
  NetworkError,
} from "../../common/platform/network/network.ts";
import type { Timers } from "../../common/platform/platform.ts";
import type { Process } from "../../common/platform/process.ts";
import { within } from "../../common/platform/time/within.ts";
import { type CliContext, ExitCode } from "../context.ts";
import { runBroker } from "../shared/node/run.ts";
import { loadFlags } from "../shared/node/settings.ts";
import { checkIsSample } from "./sample_application.ts";

/** How long a node may take to stop after its parent process has exited, in milliseconds. */
const STOP_TIMEOUT_MS = 5_000;

export async function runDemoNode(settings: DemoNodeSettings, context: CliContext): Promise<number> {
  const { process, platform } = context;
  const network = new SeverableNetwork(platform.network, platform.timers, settings.peerPorts);
  const supervised = new SupervisedProcess(process, SETTINGS_VARIABLE);
  followSupervisor(process, network).finally(() => {
    supervised.stop();
    platform.timers.after(STOP_TIMEOUT_MS, () => process.exit(ExitCode.FAILED));
  }).catch(() => {});
  // The parent process sees the end of this node's standard output only when its stream applications have exited too.
  const startAgain: Process["startAgain"] = (args, environment, options) =>
    process.startAgain(args, environment, { ...options, inheritsStdout: true });
  // Variables such as KAFKA_PORT belong to the application under test.
  const environment = settings.isFixture ? () => ({}) : supervised.process.environment;
  if (settings.isFixture) platform.disk.skipSyncsIn?.(settings.configs["log.dirs"]!);
  return await runBroker(
    (context) => loadFlags(Object.entries(settings.configs), undefined, context),
    {
      ...context,
      process: { ...supervised.process, startAgain, environment },
      platform: { ...platform, network },
    },
    {
      checkApplication: checkIsSample,
      ...settings.apply !== undefined && { clusterFile: await plannerOf(settings.apply, context) },
    },
  );
}

async function plannerOf(file: string | object, { platform, process }: CliContext): Promise<Planner> {
  const { readApplyOption } = await import("../../node/apply_file.ts");
  return readApplyOption(file, { disk: platform.disk, env: (name) => process.env(name) });
}

async function followSupervisor(process: Process, network: SeverableNetwork): Promise<void> {
  for await (const line of linesOf(process.stdin)) {
    const word = line as SupervisorCommand;
    if (word === "isolate") network.cut();
    else if (word === "heal") network.heal();
    else assert(false, `the supervisor said "${line}"`);
  }
}

// A network that the demo can disconnect to simulate a failed switch: nothing passes in either direction. Existing
// connections stay open and wait, as with TCP; new connections are not established. Listeners for clients are not
// affected, so that users can see the responses of a disconnected node.

/** The default timeout of an attempt to connect, in milliseconds. */
const CONNECT_TIMEOUT_MS = 30_000;

export class SeverableNetwork implements Network {
  readonly #inner: Network;
  readonly #timers: Timers;
  readonly #peerPorts: ReadonlySet<number>;
  /** Resolves when the network is reconnected; null while it is connected. */
  #cut: PromiseWithResolvers<void> | null = null;

  /** `peerPorts` are the ports where other nodes connect. */
  constructor(inner: Network, timers: Timers, peerPorts: readonly number[]) {
    this.#inner = inner;
    this.#timers = timers;
    this.#peerPorts = new Set(peerPorts);
  }

  /** Blocks all outgoing connections, and the incoming connections on the peer ports. */
  cut(): void {
    this.#cut ??= Promise.withResolvers();
  }

  heal(): void {
    this.#cut?.resolve();
    this.#cut = null;
  }

  listen(address: Address, options?: ListenOptions): Listener {
    const listener = this.#inner.listen(address, options);
    if (!this.#peerPorts.has(address.port)) return listener;
    return {
      address: listener.address,
      accept: async () => {
        const connection = await listener.accept();
        return connection === null ? null : this.#gated(connection);
      },
      close: () => listener.close(),
    };
  }

  async connect(address: Address, options: ConnectOptions = {}): Promise<Connection> {
    if (this.#cut !== null) await this.#waitToConnect(address, options.timeoutMs ?? CONNECT_TIMEOUT_MS);
    return this.#gated(await this.#inner.connect(address, options));
  }

  async #waitToConnect(address: Address, timeoutMs: number): Promise<void> {
    await within(this.#timers, timeoutMs, this.#healed());
    if (this.#cut !== null) {
      throw new NetworkError("timeout", `connect to ${address.host}:${address.port}: timed out`);
    }
  }

  async #healed(): Promise<void> {
    while (this.#cut !== null) await this.#cut.promise;
  }

  /** Wraps a connection so that its reads and writes wait while the network is disconnected. */
  #gated(inner: Connection): Connection {
    const closed = Promise.withResolvers<void>();
    const isCut = () => this.#cut !== null;
    const passes = () => Promise.race([this.#healed(), closed.promise]);
    return {
      local: inner.local,
      remote: inner.remote,
      secured: inner.secured,
      async read(target) {
        const length = await inner.read(target);
        // If the network was disconnected during the read, holds the received bytes back until it is connected again.
        if (isCut()) await passes();
        return length;
      },
      // While the network is connected, the write starts without an `await` before it. The caller may close the
      // connection right after this call, and a delayed write would then be lost.
      async write(bytes) {
        if (isCut()) await passes();
        await inner.write(bytes);
      },
      async closeWrite() {
        if (isCut()) await passes();
        await inner.closeWrite();
      },
      close() {
        closed.resolve();
        inner.close();
      },
    };
  }
}
