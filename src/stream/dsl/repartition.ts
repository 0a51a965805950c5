/** Sends records through an internal topic, so that equal keys are in the same partition. */

import type { TopicName } from "../graph/node.ts";
import type { ReadKeys } from "../../common/serdes/read_keys.ts";
import { type AnySerde, innerKeyOf, innerValueOf } from "../../common/serdes/serde.ts";
import { rereading } from "../steps/built_keys.ts";
import { keyed } from "../steps/stateless.ts";
import { type Partitioner, reading, writing } from "../steps/topics.ts";
import type { Parts, StreamParts } from "./parts.ts";

export interface RepartitionOptions {
  /** The name that the user's application gave this topic, if any. */
  readonly name?: string | undefined;
  /** The last part of the default topic name. It says what the topic is for, such as "join". */
  readonly purpose: string;
  readonly partitions?: number;
  readonly partitioner?: Partitioner | undefined;
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
  /** Whether records without a key are passed on, as left and outer joins need. */
  readonly keepsNullKeys?: boolean;
}

export function repartition(former: StreamParts, options: RepartitionOptions): StreamParts {
  const { application } = former;
  const name = application.nameOf(options.name, `${former.label}-${options.purpose}`);
  const { partitions = null, partitioner } = options;
  const topic: TopicName = {
    name,
    repartition: { partitions, ...partitioner && { hasPartitioner: true } },
    keySerde: options.keySerde,
    partitioner,
  };
  const serdes = {
    keySerde: innerKeyOf(options.keySerde),
    valueSerde: innerValueOf(options.valueSerde),
  };
  const withKey = options.keepsNullKeys === true
    ? former.node
    : application.add([former.node], { roles: ["pass"], make: keyed });
  application.add([withKey], {
    roles: ["pass"],
    sink: topic,
    make: writing(topic, { ...serdes, partitioner }),
  });
  const node = application.add([], { roles: ["pass"], source: topic, ...reading(serdes) });
  return {
    ...former,
    keySerde: options.keySerde,
    valueSerde: options.valueSerde,
    node,
    topics: [topic],
    isRekeyed: false,
    hasSourceKey: false,
    hasSourceValue: false,
  };
}

/**
 * If a table's keys were read with a schema and then repartitioned, returns their normalizer; otherwise undefined. Such
 * keys may be partitioned by their decoded value, so a join must normalize its keys to reach the same partition.
 */
export const movedKeysOf = ({ readKeys, topics }: Pick<Parts, "readKeys" | "topics">): ReadKeys | undefined =>
  topics.every(({ repartition }) => repartition) ? readKeys : undefined;

/** Gives a stream's keys the form of `readKeys`, unless they were read with a schema themselves. */
export function withKeysLike(former: StreamParts, readKeys: ReadKeys | undefined): StreamParts {
  if (readKeys === undefined || former.readKeys !== undefined) return former;
  const node = former.application.add([former.node], { roles: ["pass"], make: rereading(readKeys) });
  return { ...former, node, readKeys, hasSourceKey: false };
}

/**
 * Repartitions the stream if its keys have changed; otherwise returns it as is. For a join, `keySerde` is the key serde
 * of the other side.
 */
export function partitionedByKey(
  former: StreamParts,
  options: Omit<RepartitionOptions, "keySerde" | "valueSerde"> & { readonly keySerde?: AnySerde },
): StreamParts {
  return former.isRekeyed ? repartition(former, { ...former, ...options }) : former;
}
