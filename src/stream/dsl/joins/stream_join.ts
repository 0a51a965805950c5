/** Declares the join of two streams. */

import { passing } from "../../steps/stateless.ts";
import {
  type Joiner,
  joiningStreams,
  type JoinSide,
  type StreamJoin,
} from "../../steps/joins/stream_joins.ts";
import { type AnySerde, innerOf, serdeAfter } from "../../../common/serdes/serde.ts";
import { listSerde } from "../../stores/list_serde.ts";
import { JOINED_RECORDS, timeStore } from "../../stores/time_store.ts";
import type { StreamParts } from "../parts.ts";
import { partitionedByKey, withKeysLike } from "../repartition.ts";
import { type Duration, msOf } from "../groups/windows.ts";

/** The time window of a join between two streams: how close two records' timestamps must be. */
export interface JoinWindows {
  /** The maximum difference between the timestamps of two joined records. */
  readonly within: Duration;
  /** How much earlier the other stream's record may be. Defaults to `within`. */
  readonly before?: Duration;
  /** How much later the other stream's record may be. Defaults to `within`. */
  readonly after?: Duration;
  /** How long to wait for late records; 0 when left out. */
  readonly grace?: Duration;
  /** The name prefix of the join's stores. */
  readonly store?: string;
}

interface JoinOptions extends JoinWindows {
  readonly kind: "inner" | "left" | "outer";
  readonly join: Joiner;
}

interface SideOptions extends Pick<JoinSide, "isLeft" | "beforeMs" | "afterMs"> {
  /** The name of this side's store and repartition topic. */
  readonly name: string;
  readonly keySerde: AnySerde;
  readonly retentionMs: number;
  /** A description of the join window. Only the left store has it, so that a changed window causes one warning. */
  readonly closing?: string;
  /**
   * Whether a record of this side is also emitted if it finds no match. This happens when it is too late for a match to
   * arrive.
   */
  readonly isOuter: boolean;
}

/** Prepares one side of the join: partitions the stream like the other side, and declares stores for its records. */
function sideOf(stream: StreamParts, options: SideOptions): StreamParts & { readonly side: JoinSide } {
  const { name, keySerde, retentionMs, closing, isOuter, isLeft, beforeMs, afterMs } = options;
  const placed = partitionedByKey(stream, { name, keySerde, purpose: "join", keepsNullKeys: isOuter });
  const store = {
    name,
    layout: JOINED_RECORDS,
    retentionMs,
    keySerde: innerOf(placed.keySerde),
    valueSerde: innerOf(placed.valueSerde),
    secondBytes: 4,
  } as const;
  const unmatched = {
    ...store,
    name: `${name}-alone`,
    valueSerde: listSerde(store.valueSerde),
    retentionMs: null,
  };
  return {
    ...placed,
    side: {
      isLeft,
      beforeMs,
      afterMs,
      store: timeStore({ ...store, closing }),
      unmatched: isOuter ? timeStore(unmatched) : null,
    },
  };
}

export function joinStreams(one: StreamParts, two: StreamParts, options: JoinOptions): StreamParts {
  const { application } = one;
  const { kind, join, within, before = within, after = within, grace = 0 } = options;
  const name = application.nameOf(options.store, `${one.label}-${two.label}-join`);
  const nameOf = (side: "before" | "after") => options[side] === undefined ? "within" : side;
  const beforeMs = msOf(before, nameOf("before"));
  const afterMs = msOf(after, nameOf("after"));
  const graceMs = msOf(grace, "grace");
  const common = {
    // Chooses the key serde for repartitioning. If only one stream has new keys, it uses the key serde of the other
    // stream, so that equal keys reach the same partition.
    keySerde: (one.isRekeyed && !two.isRekeyed ? two : one).keySerde,
    // The retention is at least 1 ms, because even a window of length 0 must join records with the same timestamp.
    retentionMs: Math.max(1, beforeMs + afterMs + graceMs),
  };
  const left = sideOf(withKeysLike(one, two.readKeys), {
    ...common,
    name: `${name}-left`,
    closing: `before ${beforeMs} ms, after ${afterMs} ms and grace ${graceMs} ms`,
    isLeft: true,
    isOuter: kind !== "inner",
    beforeMs,
    afterMs,
  });
  const right = sideOf(withKeysLike(two, one.readKeys), {
    ...common,
    name: `${name}-right`,
    isLeft: false,
    isOuter: kind === "outer",
    beforeMs: afterMs,
    afterMs: beforeMs,
  });
  const streamJoin: StreamJoin = { join, graceMs, left: left.side, right: right.side };
  const stores = [left, right].flatMap(({ side: { store, unmatched } }) =>
    unmatched === null ? [store] : [store, unmatched]
  );
  const nodes = [left, right].map(({ node, side }) =>
    application.add([node], {
      kind: kind === "inner" ? "join" : `${kind}Join`,
      roles: kind === "inner" ? ["joinStreams"] : ["joinStreams", "unmatched"],
      meets: [side.isLeft ? right.node : left.node],
      stores: [...stores],
      fills: side.unmatched === null ? [side.store] : [side.store, side.unmatched],
      ...kind !== "inner" && { delayMs: Math.max(afterMs, kind === "outer" ? beforeMs : 0) + graceMs },
      make: joiningStreams(streamJoin, side),
    })
  );
  const topics = [...left.topics, ...right.topics];
  application.copartitioned.push(topics);
  return {
    ...left,
    topics,
    node: application.add(nodes, { roles: ["sides"], make: passing }),
    valueSerde: serdeAfter(left.valueSerde),
    hasSourceKey: false,
    hasSourceValue: false,
  };
}
