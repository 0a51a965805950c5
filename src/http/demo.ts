/** The interface for injecting failures into a demo cluster. Only `sluice demo` implements it. */

/** The actions on a node of the demo cluster. */
export type DemoAction = "fence" | "unfence" | "stop" | "start" | "restart" | "kill" | "isolate" | "heal";

/**
 * A node of the demo cluster, as the code that starts and stops the nodes sees it. This state is accurate even before
 * the cluster itself has noticed a change.
 */
export interface DemoNode {
  readonly id: number;
  readonly isRunning: boolean;
  /** Whether it is cut off from the other nodes. */
  readonly isIsolated: boolean;
  /** The URL of its HTTP server; null when it has none or is stopped. */
  readonly httpUrl: string | null;
  /** The actions that are possible in the node's current state. */
  readonly actions: readonly DemoAction[];
}

export interface DemoControl {
  nodes(): readonly DemoNode[];
  /** Applies `action` to a node. Rejects with an `Error` whose message says why it failed. */
  run(nodeId: number, action: DemoAction): Promise<void>;
}
