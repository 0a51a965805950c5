/** Shared by the group commands: names of groups, and partitions in readable form. */

import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import { UsageError } from "../../common/core/errors.ts";
import { message, someArguments, string, valueOf } from "./values/options.ts";

/** The positional arguments that name one or more groups. */
export const groupNames = someArguments(
  string({ metavar: "GROUP" }),
  message`Expected the name of at least one group.`,
);

/** A topic and its selected partitions; all partitions when none are listed. */
export interface ChosenTopic {
  readonly topic: string;
  readonly partitions: readonly number[];
}

/** Parses a topic with optional partitions: `TOPIC`, `TOPIC:0` or `TOPIC:0,3-5`. */
export function parseChosenTopic(text: string): ChosenTopic {
  const at = text.lastIndexOf(":");
  const topic = at < 0 ? text : text.slice(0, at);
  const list = at < 0 ? [] : text.slice(at + 1).split(",");
  const refuse = () => new UsageError(`invalid partitions "${text}"; expected TOPIC or TOPIC:PARTITION,...`);
  if (topic === "") throw refuse();
  const partitions = list.flatMap((part) => {
    const match = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(part);
    if (match === null) throw refuse();
    const first = Number(match[1]);
    const last = Number(match[2] ?? match[1]);
    if (last < first || last - first > 100_000) throw refuse();
    return Array.from({ length: last - first + 1 }, (_, index) => first + index);
  });
  return { topic, partitions };
}

export const chosenTopic = valueOf("TOPIC[:P,...]", parseChosenTopic);

/** Formats partitions compactly, such as `orders:0-3,7 payments:1`. */
export function shortPartitions(assigned: TopicPartitions): string {
  const topics = [...assigned].sort(([a], [b]) => a < b ? -1 : 1);
  return topics.map(([topic, partitions]) => `${topic}:${ranges(partitions)}`).join(" ");
}

function ranges(numbers: readonly number[]): string {
  const found: [number, number][] = [];
  for (const number of [...numbers].sort((a, b) => a - b)) {
    const last = found.at(-1);
    if (last !== undefined && last[1] === number - 1) last[1] = number;
    else found.push([number, number]);
  }
  return found.map(([first, last]) => first === last ? `${first}` : `${first}-${last}`).join(",");
}
