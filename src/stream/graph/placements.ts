/**
 * Describes how the keys of a store get to their partitions. A row stays in the partition where it was made, so a new
 * version of an application finds it only if it sends the key to the same partition.
 */

import { reachable } from "../../common/core/collections/reachable.ts";
import { type AnySerde, formatOf, innerKeyOf, plainSerde } from "../serdes/serde.ts";
import type { Node } from "./node.ts";
import { topicOf } from "./topology.ts";

export interface Placement {
  /** A topic from which records reach the store without passing another one. */
  readonly topic: string;
  /** Who chooses the partitions: the producers of a source, Sluice's hash, or the application's partitioner. */
  readonly by: "producers" | "hash" | "partitioner";
  /** The format of the bytes that are hashed. Absent if it is not known. */
  readonly keys?: string | undefined;
  /** The source text of the partitioner. */
  readonly code?: string | undefined;
}

/** The default serde of new keys writes strings as text and the rest as JSON, so it may agree with either. */
const PLAIN = "text or json";

function keysOf(serde: AnySerde): string | undefined {
  if (serde.writerId !== undefined) return "schema";
  return serde === plainSerde ? PLAIN : formatOf(innerKeyOf(serde));
}

/** The placements of the records that reach `writers`, the operators among `nodes` that change a store. */
export function placementsOf(
  applicationId: string,
  writers: readonly Node[],
  nodes: readonly Node[],
): Placement[] {
  const above = reachable(writers, (node) => nodes.filter(({ children }) => children.includes(node)));
  return [...above].flatMap(({ source, serdes }): Placement[] => {
    if (source === undefined) return [];
    const { repartition, partitioner, keySerde = serdes?.keySerde } = source;
    const topic = topicOf(applicationId, source);
    const code = partitioner?.toString().replace(/\s+/g, "");
    if (code !== undefined) return [{ topic, by: "partitioner", code }];
    return [{ topic, by: repartition ? "hash" : "producers", keys: keySerde && keysOf(keySerde) }];
  });
}

/** A change that may send keys to other partitions than before. */
export interface Move {
  readonly from: Placement;
  readonly to: Placement;
  /** False if the keys may still get the same partitions, for example after a mere edit of a partitioner's code. */
  readonly isCertain: boolean;
}

/** Compares how two versions of an application partition a store's input, and returns the differences that matter. */
export function movesOf(former: readonly Placement[], now: readonly Placement[]): Move[] {
  const isIn = (all: readonly Placement[], one: Placement) =>
    all.some((other) => JSON.stringify(other) === JSON.stringify(one));
  return former.flatMap((from) =>
    now.flatMap((to) => {
      if (isIn(now, from) && isIn(former, to)) return [];
      // The application has no say in the partitions of its sources.
      if (from.by === "producers" && to.by === "producers") return [];
      const formats = [from.keys, to.keys];
      const hasOtherBytes = from.keys !== to.keys && !formats.includes(undefined);
      if (from.by === to.by && from.code === to.code && !hasOtherBytes) return [];
      const isCertain = (from.by === "partitioner") !== (to.by === "partitioner") ||
        (hasOtherBytes && (!formats.includes(PLAIN) || formats.includes("schema")));
      return { from, to, isCertain };
    })
  );
}

export function placementInWords({ topic, by, keys }: Placement): string {
  const chooser = by === "hash" ? "Sluice's hash" : `the ${by}`;
  return `${chooser} of "${topic}"${keys === undefined ? "" : ` (keys as ${keys})`}`;
}
