/** The interface for injecting failures into a demo cluster. Only `sluice demo` implements it. */

/**
 * The actions on a node of the demo cluster. "fence" suspends the process (SIGSTOP), and "unfence" resumes it. "heal"
 * undoes "isolate".
 */
export type DemoAction = "fence" | "unfence" | "stop" | "start" | "restart" | "kill" | "isolate" | "heal";

/**
 * The state of a demo node, as reported by the code that starts and stops the nodes. This state shows a change at once,
 * even before the other nodes have noticed it.
 */
export interface DemoNode {
  readonly id: number;
  readonly isRunning: boolean;
  /** Whether the node is cut off from the other nodes. */
  readonly isIsolated: boolean;
  /** The URL of the node's HTTP server; null if the node has no HTTP server or is stopped. */
  readonly httpUrl: string | null;
  /** The actions that are possible in the node's current state. */
  readonly actions: readonly DemoAction[];
}

export interface DemoControl {
  nodes(): readonly DemoNode[];
  /** Applies `action` to a node. Rejects with an `Error` whose message says why it failed. */
  run(nodeId: number, action: DemoAction): Promise<void>;
}
