/** A machine with a Sluice service, as an operator sees it: a command line, a disk, and what its log says at an exit. */

import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { UnreachableError } from "../../../src/client/errors.ts";
import { messageOf, UsageError } from "../../../src/common/core/errors.ts";
import { Node, type WatchedParts } from "../../../src/node/node.ts";
import { BROKER_PORT, CONTROLLER_PORT } from "../cluster/cluster_plan.ts";
import { copyOf } from "../disk/copies.ts";
import { Directory } from "../disk/directory.ts";
import type { Death } from "../life.ts";
import type { Machine } from "../machine.ts";
import { SimLogger } from "../sim_logger.ts";
import type { World } from "../world.ts";

export const DATA_DIRECTORY = "/data";
/** `doctor` would report a larger skew. */
export const SYNCHRONIZED = { maxSkewMs: 50 };

/** Configs of a command line. An undefined value leaves its flag out. */
export type Flags = Record<string, string | number | undefined>;

/** Shorter than the defaults, so that a run takes fewer virtual minutes. */
const TIMES = {
  "rebalance.delay.ms": 2_000,
  "leader.rebalance.delay.ms": 2_000,
  "log.initial.task.delay.ms": 1_000,
  "log.retention.check.interval.ms": 5_000,
  "log.segment.delete.delay.ms": 1_000,
};

export class Server {
  readonly machine: Machine;
  /** The id that the node has or gets. */
  id: number;
  /** The command line in the service file, except for the addresses and the data directory. */
  flags: Flags = {};
  state: "down" | "starting" | "up" | "stopping" = "down";
  /** The message with which the last process exited by itself; null if it did not. */
  refusal: string | null = null;
  parts: WatchedParts | null = null;
  node: Node | null = null;
  readonly #world: World;

  constructor(world: World, host: string, id: number) {
    this.#world = world;
    this.machine = world.addMachine(host, SYNCHRONIZED);
    this.id = id;
  }

  get address(): string {
    return `${this.machine.host}:${BROKER_PORT}`;
  }

  get controllerAddress(): string {
    return `${this.machine.host}:${CONTROLLER_PORT}`;
  }

  hasRole(role: "broker" | "controller"): boolean {
    return (this.node?.roles.join() ?? String(this.flags["process.roles"] ?? role)).includes(role);
  }

  /** Starts a process with the flags of the service, and `changes` on top. */
  start(changes: Flags = {}): void {
    const { life, platform } = this.machine.boot();
    const settings = {
      ...TIMES,
      "node.id": this.id,
      "listeners": `PLAINTEXT://${this.address}`,
      "controller.listen": this.controllerAddress,
      "log.dirs": DATA_DIRECTORY,
      "http.listen": "off",
      ...this.flags,
      ...changes,
    };
    const onExit = (error: unknown) => {
      if (!life.alive) return;
      if (!(error instanceof UsageError || error instanceof UnreachableError)) {
        this.#world.onUncaught(error, life.name);
      }
      this.crash("process");
      this.refusal = messageOf(error);
      this.#world.scheduler.note(life.name, `exits: ${this.refusal}`);
    };
    this.state = "starting";
    this.refusal = null;
    Node.start({
      platform,
      config: BrokerConfig.of(
        Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)),
      ),
      // The operator's mistakes explain errors in the log.
      logger: new SimLogger(this.#world, life, () => true),
      hostName: this.machine.host,
      onFailure: onExit,
      onParts: (parts) => void (life.alive && (this.parts = parts)),
    }).then((node) => {
      if (!life.alive) return;
      this.node = node;
      this.id = node.id;
      this.state = "up";
    }, onExit);
  }

  /** Begins to stop the process, as `systemctl stop` does. */
  stop(): void {
    const { node, machine: { life } } = this;
    if (node === null || life === null) return this.crash("process");
    this.state = "stopping";
    node.stop().then(
      () => life.alive && this.crash("process"),
      (error) => life.alive && this.#world.onUncaught(error, `${life.name} stopping`),
    );
  }

  crash(how: Death): void {
    this.#world.onCrash();
    this.machine.crash(how);
    this.node = this.parts = null;
    this.state = "down";
  }

  snapshot(): Directory {
    return copyOf(this.machine.medium.root);
  }

  /** Gives the stopped machine a copy of a snapshot, or an empty disk. */
  mount(snapshot = new Directory()): void {
    const { medium } = this.machine;
    medium.root = copyOf(snapshot);
    medium.usedBytes = [...snapshot.files("")].reduce((sum, [, { size }]) => sum + size, 0);
  }
}
