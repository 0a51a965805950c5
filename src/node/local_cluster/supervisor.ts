/**
 * Carries out the actions that the dashboard or a test requests for a demo node, one at a time per node. "fence" and
 * "unfence" freeze and resume the process (SIGSTOP, SIGCONT); "isolate" and "heal" cut and restore its network.
 */

import type { DemoAction, DemoControl, DemoNode } from "../../tools/http/demo.ts";
import type { SupervisedNode } from "./supervised_node.ts";

export class DemoSupervisor implements DemoControl {
  readonly #nodes: ReadonlyMap<number, SupervisedNode>;
  readonly #busy = new Set<number>();
  readonly #onUnhealthy: (node: SupervisedNode) => void;

  /** `onUnhealthy` is called when a node can no longer respond, because it is stopped, frozen or disconnected. */
  constructor(nodes: readonly SupervisedNode[], onUnhealthy: (node: SupervisedNode) => void) {
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#onUnhealthy = onUnhealthy;
  }

  nodes(): readonly DemoNode[] {
    return [...this.#nodes.values()].map((node) => ({
      id: node.id,
      isRunning: node.isRunning,
      isIsolated: node.isIsolated,
      httpUrl: node.isReady ? `http://${node.http.host}:${node.http.port}` : null,
      actions: this.#busy.has(node.id) ? [] : actionsFor(node),
    }));
  }

  async run(nodeId: number, action: DemoAction): Promise<void> {
    const node = this.#nodes.get(nodeId);
    if (node === undefined) throw new Error(`unknown node ${nodeId}`);
    if (this.#busy.has(nodeId)) throw new Error(`node ${nodeId} is still busy with the previous action`);
    if (!actionsFor(node).includes(action)) {
      throw new Error(`cannot ${action} node ${nodeId} in its current state`);
    }
    this.#busy.add(nodeId);
    try {
      const done = perform(node, action);
      if (!node.isHealthy) this.#onUnhealthy(node);
      await done;
    } finally {
      this.#busy.delete(nodeId);
    }
  }

  /** Resumes, reconnects and starts the nodes that need it. They start together, because each may wait for a quorum. */
  async restore(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map(async (node) => {
      if (node.isFrozen) await this.run(node.id, "unfence");
      if (node.isIsolated) await this.run(node.id, "heal");
      if (!node.isRunning) await this.run(node.id, "start");
    }));
  }

  /** Restores the cluster, and then restarts the nodes that were running, one after another. */
  async restart(): Promise<void> {
    const running = [...this.#nodes.values()].filter(({ isRunning }) => isRunning);
    await this.restore();
    for (const { id } of running) await this.run(id, "restart");
  }
}

function actionsFor(node: SupervisedNode): readonly DemoAction[] {
  if (!node.isRunning) return ["start"];
  if (node.isFrozen) return ["unfence", "kill"];
  return ["stop", "restart", "kill", node.isIsolated ? "heal" : "isolate", "fence"];
}

async function perform(node: SupervisedNode, action: DemoAction): Promise<void> {
  switch (action) {
    case "start":
      return await node.start();
    case "stop":
      return await node.stop();
    case "restart":
      await node.stop();
      return await node.start();
    case "kill":
      return await node.kill();
    case "isolate":
      return await node.isolate();
    case "heal":
      return await node.heal();
    case "fence":
      return node.freeze();
    case "unfence":
      return node.thaw();
  }
}
