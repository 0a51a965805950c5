/** Formats a topology as readable text. Each operator has one line, indented below the operator that feeds it. */

import type { Node } from "./node.ts";
import { topicOf, type Topology } from "./topology.ts";

/** The maximum length of a topology description, in characters. */
const MAX_LENGTH = 20_000;

/**
 * Returns the description line of an operator, such as `from orders`, `count [orders-count]` or `to counts`. Returns
 * null for internal operators.
 */
function lineOf({ kind, source, sink, stores }: Node, applicationId: string): string | null {
  if (source !== undefined) return `from ${topicOf(applicationId, source)}`;
  if (sink !== undefined) return `to ${topicOf(applicationId, sink)}`;
  const names = [...new Set(stores.map(({ name }) => name))];
  return names.length === 0 ? kind ?? null : `${kind ?? "table"} [${names.join(", ")}]`;
}

/**
 * Formats a topology as indented text, with store names in brackets. An operator with several inputs, such as a merge,
 * shows its downstream operators only under its first input.
 */
export function describeTopology({ applicationId, subtopologies, globalTables }: Topology): string {
  const lines = globalTables.map(({ topic, spec }) => `Global table [${spec.name}]\n  from ${topic}`);
  const seen = new Set<Node>();
  const add = (node: Node, depth: number): void => {
    const line = lineOf(node, applicationId);
    const isKnown = line !== null && seen.has(node);
    seen.add(node);
    if (line !== null) {
      lines.push(`${"  ".repeat(depth)}${line}${isKnown && node.children.length > 0 ? ", as above" : ""}`);
    }
    if (isKnown) return;
    for (const child of node.children) add(child, line === null ? depth : depth + 1);
  };
  for (const { id, nodes } of subtopologies) {
    lines.push(`Subtopology ${id}`);
    for (const node of nodes) if (node.source !== undefined) add(node, 1);
  }
  const text = lines.join("\n");
  return text.length <= MAX_LENGTH ? text : `${text.slice(0, MAX_LENGTH)}…`;
}
