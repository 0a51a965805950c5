/**
 * Runs several broker processes on one machine and manages them like a single node.
 *
 * The first broker has the configured ports, the HTTP server and, if configured, the controller. The other brokers join
 * its cluster. Clients discover them through Metadata requests.
 *
 * This code runs in the parent process. A `Member` is one broker process, and `core` is its number, starting at 1.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { configuredListeners, controllerListener } from "../listeners/listeners.ts";
import { derivedHosts, endpointOf, type NodeHosts } from "../listeners/advertised.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import { isSameAddress } from "../../common/platform/network/address.ts";
import type { LocalRoute } from "../../common/platform/network/local_routes.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import type { Ready } from "../ready.ts";
import { type Host, wantedCores } from "./core_count.ts";
import { Member, shownAddresses } from "./member.ts";
import { otherCores, removeData } from "./member_data.ts";
import {
  firstSettings,
  httpWish,
  listenerSettings,
  otherSettings,
  Ports,
  withSettings,
} from "./member_settings.ts";
import type { MemberStatus } from "./member_status.ts";
import { routesTo } from "./routes.ts";

/** The dependencies for running several brokers. */
export interface MachineRun {
  readonly logger: Logger;
  /** Reloads the configuration. Throws `UsageError` for invalid values. */
  load(): Promise<BrokerConfig>;
}

export class Machine {
  #config: BrokerConfig;
  readonly #run: MachineRun;
  readonly #host: Host;
  readonly #ports: Ports;
  readonly #key: string;
  readonly #members = new Map<number, Member>();
  /** The message that each broker printed when it became ready, by the broker's number on this machine. */
  readonly #readyMessages = new Map<number, Ready>();
  /**
   * The local routes to each broker, by the broker's number on this machine. A route maps an advertised address to a
   * local address.
   */
  readonly #routes = new Map<number, readonly LocalRoute[]>();
  /** Whether the first start of every broker has been attempted. Brokers that failed to start are retried. */
  #isStarted = false;
  #isRestarting = false;
  #isStopping = false;

  constructor(config: BrokerConfig, run: MachineRun, host: Host) {
    this.#config = config;
    this.#run = run;
    this.#host = host;
    this.#ports = new Ports(host.platform.network);
    this.#key = uuidFromRandom((length) => host.platform.random.bytes(length));
    this.#reservePorts();
  }

  /** Whether the node is ready for clients. */
  get isReady(): boolean {
    return this.#isStarted && !this.#isStopping;
  }

  /** Resolves when every broker that can start is serving. Throws when the first broker cannot start. */
  async start(): Promise<void> {
    this.#planRoutes();
    const first = this.#add(1);
    await first.start();
    await this.#startMissing();
    // Applies the cluster file (declared topics and other resources). This is requested even without one, because the
    // response shows that the first broker has read the addresses of the others.
    await first.apply();
    this.#isStarted = true;
  }

  /** Reserves all configured ports, so that none of them is given to an additional broker. */
  #reservePorts(): void {
    const http = httpWish(this.#config);
    const listeners = [
      ...configuredListeners(this.#config, "broker"),
      ...configuredListeners(this.#config, "controller"),
      controllerListener(this.#config, 0),
    ];
    // Without a configured node id, any entry in the list of voters may be this node's controller.
    const voters = this.#config.statics.has("node.id") ? [] : quorumVoters(this.#config);
    this.#ports.reserve(voters.flatMap(({ endpoints }) => endpoints).map(({ port }) => port));
    this.#ports.reserve([...listeners, ...(http === null ? [] : [http])].map(({ address }) => address.port));
    const registries = this.#config.get("schema.registry.listeners");
    this.#ports.reserve(registries.map((url) => Number(/:(\d+)\/?$/.exec(url)?.[1])));
  }

  /**
   * Chooses the ports of all brokers before any broker starts. Throws `UsageError` if that fails.
   *
   * Deployed stream applications need the ports this early. An application receives the brokers' addresses only at its
   * start, and the first broker may start it before the other brokers are running.
   */
  #planRoutes(): void {
    for (let core = 2; core <= wantedCores(this.#config, this.#host); core++) {
      const own = withSettings(this.#config, listenerSettings(this.#config, core, this.#ports));
      this.#updateRoutes(core, routesTo(own, { ready: undefined, ...this.#hosts }));
    }
  }

  /**
   * Starts the brokers that are not running yet. This includes brokers beyond `broker.cores` that still have data on
   * disk, because that data must be moved away before they are removed.
   */
  async #startMissing(): Promise<void> {
    if (this.#isStopping) return;
    const all = new Set([...this.#wantedCores(), ...otherCores(this.#config, this.#host.platform.disk)]);
    const missing = [...all].filter((core) => !this.#members.has(core));
    await Promise.allSettled(missing.map((core) => this.#add(core).start()));
  }

  /**
   * Removes the brokers beyond `broker.cores` from the cluster, the highest number first, and deletes their data. Then
   * starts any brokers that are missing.
   */
  async shrink(): Promise<void> {
    const { logger } = this.#run;
    for (const [core, member] of [...this.#members].reverse()) {
      // Reads `broker.cores` again for each broker, because the config may be reloaded while a broker is leaving.
      if (core <= wantedCores(this.#config, this.#host)) continue;
      await member.leave();
      if (!this.#members.delete(core)) continue;
      this.#readyMessages.delete(core);
      this.#routes.delete(core);
      this.#sendStatus();
      try {
        const kept = await removeData(this.#config, core, this.#host.platform.disk);
        logger.info("a broker has left the cluster permanently", { core });
        for (const path of kept) {
          logger.warn(
            "kept the directory of a removed broker, because it contains logs that are unknown to the " +
              "cluster",
            {
              core,
              path,
            },
          );
        }
      } catch (error) {
        // The deletion is retried at the next start.
        const reason = messageOf(error);
        return logger.error("failed to delete the data of a removed broker", { core, reason });
      }
    }
    await this.#startMissing();
  }

  /** Reloads the configuration and restarts the brokers one at a time. The first broker restarts last. */
  async restart(): Promise<void> {
    const { logger, load } = this.#run;
    if (this.#isRestarting || !this.isReady) {
      return logger.warn("ignored the restart request: the brokers are still starting or restarting");
    }
    this.#isRestarting = true;
    try {
      this.#config = await load();
      this.#reservePorts();
      logger.info("restarting the brokers one at a time");
      for (const member of [...this.#members.values()].reverse()) {
        // In the other states a broker is already starting, so it needs no restart.
        const hasStarted = member.state === "ready" || member.state === "hung";
        if (hasStarted && !this.#isStopping) await member.restart();
      }
      await this.#startMissing();
      logger.info("restarted all brokers");
      void this.shrink();
    } catch (error) {
      logger.error("restart failed; the brokers keep running unchanged", { reason: messageOf(error) });
    } finally {
      this.#isRestarting = false;
    }
  }

  /**
   * Stops all brokers in order. The first broker stops last, because the others need its controller to hand over their
   * partitions.
   */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const [first, ...others] = this.#members.values();
    await first?.stop(Promise.all(others.map((member) => member.stop())));
  }

  kill(): void {
    for (const member of this.#members.values()) member.kill();
  }

  /** Returns one ready message for the whole machine: the first broker's message, plus the node ids of all brokers. */
  ready(startupMs: number): Ready {
    const nodes = [...this.#members.keys()].flatMap((core) => this.#readyMessages.get(core)?.nodeId ?? []);
    const failedCores = this.#others().filter(({ state }) => state !== "ready").map(({ core }) => core);
    return { ...this.#readyMessages.get(1)!, startupMs, nodes, ...failedCores.length > 0 && { failedCores } };
  }

  #wantedCores(): number[] {
    return Array.from({ length: wantedCores(this.#config, this.#host) }, (_, index) => index + 1);
  }

  /** The status of all brokers except the first, including those that have not been started yet. */
  #others(): MemberStatus[] {
    const cores = new Set([...this.#wantedCores(), ...this.#members.keys()]);
    return [...cores].filter((core) => core !== 1).map((core) => {
      const { nodeId = null, http = null } = this.#readyMessages.get(core) ?? {};
      return { core, nodeId, http, state: this.#members.get(core)?.state ?? "starting" };
    });
  }

  #add(core: number): Member {
    const { process, platform } = this.#host;
    const { logger } = this.#run;
    /** The config with which this broker's process was last started. */
    let own = this.#config;
    const member = new Member(core, {
      process,
      platform,
      logger,
      key: this.#key,
      closeTimeoutMs: this.#config.get("log.close.timeout.ms"),
      isWanted: () => core <= wantedCores(this.#config, this.#host),
      plan: () => {
        const settings = core === 1
          ? firstSettings(this.#config, this.#ports)
          : otherSettings(this.#config, core, { ports: this.#ports, first: this.#firstAddress() });
        own = withSettings(this.#config, settings);
        this.#updateRoutes(core, routesTo(own, { ready: undefined, ...this.#hosts }));
        return {
          settings,
          routes: [...this.#routes.values()].flat(),
          others: core === 1 ? this.#others() : null,
        };
      },
      onStateChange: () => this.#sendStatus(),
      onReady: (facts) => {
        this.#readyMessages.set(core, facts);
        this.#updateRoutes(core, routesTo(own, { ready: facts, ...this.#hosts }));
        this.#keepPorts(core, facts);
        logger.info("a broker is ready", { core, node: facts.nodeId, address: shownAddresses(facts) });
      },
    });
    this.#members.set(core, member);
    return member;
  }

  /** Remembers a broker's system-assigned ports, so that it reuses them after a restart and clients still find it. */
  #keepPorts(core: number, { listeners, http }: Ready): void {
    for (const wish of configuredListeners(this.#config, "broker")) {
      const address = listeners[wish.name];
      if (address !== undefined) this.#ports.keep(core, wish, address.port);
    }
    const wish = httpWish(this.#config);
    if (core === 1 && wish !== null && http !== null) this.#ports.keep(core, wish, http.port);
  }

  /**
   * Stores new routes to the broker `core`, and sends the routes of all brokers to every broker.
   *
   * A route maps an advertised address to a local address. The broker's old routes are kept, unless a new route has the
   * same advertised address.
   */
  #updateRoutes(core: number, routes: readonly LocalRoute[]): void {
    const isReplaced = (old: LocalRoute) =>
      routes.some((one) => isSameAddress(one.advertised, old.advertised));
    this.#routes.set(core, [...routes, ...(this.#routes.get(core) ?? []).filter((old) => !isReplaced(old))]);
    for (const member of this.#members.values()) member.say({ routes: [...this.#routes.values()].flat() });
  }

  /** Sends the status of the other brokers to the first broker. */
  #sendStatus(): void {
    this.#members.get(1)?.say({ neighbours: this.#others() });
  }

  /** Returns the address at which the other brokers reach the first broker. */
  #firstAddress(): Address {
    const name = interBrokerListener(this.#config);
    const listener = configuredListeners(this.#config, "broker").find((one) => one.name === name)!;
    return endpointOf(listener, this.#readyMessages.get(1)!.listeners[name]!, this.#hosts);
  }

  get #hosts(): NodeHosts {
    return { machine: this.#host.process.hostName(), derived: derivedHosts(this.#config) };
  }
}
