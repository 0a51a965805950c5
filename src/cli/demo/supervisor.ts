/**
 * Manages the nodes of the demo cluster: starts them, and simulates the failures that the user selects in the
 * dashboard.
 */

import type { DemoAction, DemoControl, DemoNode } from "../../http/demo.ts";
import type { SupervisedNode } from "./supervised_node.ts";

export class DemoSupervisor implements DemoControl {
  readonly #nodes: ReadonlyMap<number, SupervisedNode>;
  readonly #busy = new Set<number>();
  readonly #onUnfit: (node: SupervisedNode) => void;

  /** `onUnfit` is called when a node can no longer answer, because it is stopped, frozen or disconnected. */
  constructor(nodes: readonly SupervisedNode[], onUnfit: (node: SupervisedNode) => void) {
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#onUnfit = onUnfit;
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
      if (!node.isFit) this.#onUnfit(node);
      await done;
    } finally {
      this.#busy.delete(nodeId);
    }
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
