/**
 * A cluster on this machine, with one process per node, a temporary directory and one HTTP address for all nodes.
 * `sluice demo` and `startBroker({ brokers })` both run it.
 */

import { type Cluster, TEST_CONTROL_OPTIONS } from "../../client/cluster.ts";
import { messageOf } from "../../common/core/errors.ts";
import { Problem } from "../../tools/admin/problem.ts";
import type { DemoAction } from "../../tools/http/demo.ts";
import { jsonResponse } from "../../tools/http/json.ts";
import { type Call, type Endpoint, get, withContext } from "../../tools/http/router.ts";
import { makeEphemeralDirectory } from "../../common/platform/adapters/disk/ephemeral_directory.ts";
import type { DirectoryLock } from "../../common/platform/disk.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { connectToNodes } from "./connect.ts";
import { Front } from "./front.ts";
import { type LeaderMove, moveLeader } from "./move_leader.ts";
import { checkConfigs, checkPorts, type ClusterSettings, planNodes } from "./node_settings.ts";
import { SupervisedNode, type SupervisedNodeParts } from "./supervised_node.ts";
import { DemoSupervisor } from "./supervisor.ts";

/** How long open HTTP responses may continue during shutdown, in milliseconds. */
const HTTP_GRACE_MS = 200;
/** Another program may take a chosen port before its node binds it. The cluster then starts again on other ports. */
const START_ATTEMPTS = 5;
const PORT_TAKEN = /the address is in use/;

export class DemoCluster {
  /** The nodes, in the order of their ids. Their addresses are final when {@link start} has resolved. */
  readonly nodes: readonly SupervisedNode[];
  readonly supervisor: DemoSupervisor;
  readonly #settings: ClusterSettings;
  readonly #parts: SupervisedNodeParts;
  readonly #directory: string;
  /** Lets a later test broker remove the directory if this process is killed. */
  readonly #lock: DirectoryLock;
  readonly #front: Front;
  #stopFront: (graceMs: number) => Promise<void> = () => Promise.resolve();
  #ended: Promise<void> | null = null;

  /** The caller must call {@link end}, also after a failed start. */
  constructor(settings: ClusterSettings, parts: SupervisedNodeParts) {
    const { disk, http } = parts.platform;
    checkConfigs(settings.configs);
    this.#settings = settings;
    this.#parts = parts;
    checkPorts(settings, parts.platform.network);
    this.#directory = makeEphemeralDirectory(disk);
    this.#lock = disk.lockDirectory(this.#directory);
    this.nodes = this.#planNodes().map((plan) => new SupervisedNode(plan, parts));
    this.#front = new Front(http!, this.nodes);
    this.supervisor = new DemoSupervisor(this.nodes, (node) => this.#front.abandon(node));
  }

  /** The addresses of all nodes, as `HOST:PORT,...`. */
  get bootstrap(): string {
    return this.nodes.map(({ client }) => formatAddress(client)).join(",");
  }

  /** Serves the dashboard, REST, the schema registry and the node controls. Returns the bound address. */
  async listen(address: Address): Promise<Address> {
    const handler = this.#front.handlerFor(withContext(controlEndpoints, this));
    const server = await this.#parts.platform.http!.serve(address, handler);
    this.#stopFront = (graceMs) => server.stop(graceMs);
    return server.address;
  }

  /** Starts all nodes; resolves when they serve. */
  async start(): Promise<void> {
    for (let attempt = 1;; attempt++) {
      if (this.isEnded) throw new Error("the cluster was stopped during its start");
      const starts = this.nodes.map((node) => node.start());
      try {
        return void await Promise.all(starts);
      } catch (error) {
        if (attempt === START_ATTEMPTS || !PORT_TAKEN.test(messageOf(error))) throw error;
        await Promise.allSettled([...starts, ...this.nodes.map((node) => node.end())]);
      }
      for (const node of this.nodes) {
        this.#parts.platform.disk.remove(node.plan.settings.configs["log.dirs"]!);
      }
      this.#planNodes().forEach((plan, index) => this.nodes[index]!.plan = plan);
    }
  }

  /** Returns a new client of the cluster, which its caller closes. Fault rules do not apply to it. */
  connect(): Cluster {
    return connectToNodes(this.#parts.platform, this.nodes.map(({ client }) => client), TEST_CONTROL_OPTIONS);
  }

  /** Resolves with the id of the new leader. */
  async moveLeader(move: LeaderMove): Promise<number> {
    const cluster = this.connect();
    try {
      return await moveLeader(cluster, move, this.nodes.filter((node) => node.isHealthy).map(({ id }) => id));
    } finally {
      cluster.close();
    }
  }

  get isEnded(): boolean {
    return this.#ended !== null;
  }

  /** Kills all nodes, and deletes their data. A graceful stop is therefore not needed. */
  end(): Promise<void> {
    return this.#ended ??= this.#end();
  }

  async #end(): Promise<void> {
    await Promise.all([...this.nodes.map((node) => node.end()), this.#stopFront(HTTP_GRACE_MS)]);
    this.#lock.release();
    this.#parts.platform.disk.remove(this.#directory);
  }

  #planNodes() {
    return planNodes(this.#settings, this.#directory, this.#parts.platform);
  }
}

// The HTTP endpoints that list the nodes of a demo cluster and simulate failures.

interface Controls {
  readonly supervisor: DemoSupervisor;
  moveLeader(move: LeaderMove): Promise<number>;
}

const actions: readonly DemoAction[] = [
  "fence",
  "unfence",
  "stop",
  "start",
  "restart",
  "kill",
  "isolate",
  "heal",
];

const controlEndpoints: readonly Endpoint<Controls>[] = [
  get("/demo/nodes", [], (_, { supervisor }) => jsonResponse({ nodes: supervisor.nodes() })),
  post("/demo/nodes/{id}/{action}", ({ params }, { supervisor }) => {
    const action = actions.find((one) => one === params["action"]);
    if (action === undefined) {
      throw new Problem(404, `unknown action "${params["action"]}"; expected one of ${actions.join(", ")}`);
    }
    return supervisor.run(Number(params["id"]), action);
  }),
  post("/demo/restore", (_, { supervisor }) => supervisor.restore()),
  post("/demo/restart", (_, { supervisor }) => supervisor.restart()),
  post("/demo/topics/{topic}/partitions/{partition}/move-leader", ({ request, params }, controls) => {
    const to = new URL(request.url).searchParams.get("to");
    return controls.moveLeader({
      topic: params["topic"]!,
      partition: wholeNumber("partition", params["partition"]!),
      to: to === null ? undefined : wholeNumber("to", to),
    }).then((leaderId) => ({ leaderId }));
  }),
];

/** Declares an action. It responds when the action is complete, and with status 409 if its promise rejects. */
function post(
  path: string,
  run: (call: Call, controls: Controls) => Promise<object | void>,
): Endpoint<Controls> {
  return {
    method: "POST",
    path,
    needs: [],
    async handle(call, controls) {
      const result = await run(call, controls).catch((error) => {
        throw new Problem(409, messageOf(error));
      });
      return result === undefined ? new Response(null, { status: 204 }) : jsonResponse(result);
    },
  };
}

function wholeNumber(name: string, text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new Problem(400, `${name} is "${text}"; expected a whole number`);
}
