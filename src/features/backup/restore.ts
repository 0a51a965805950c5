/** Chooses the point of a restore, and the configs of what it restores. */

import { validateTopicSettings } from "../../common/config/changes/alter.ts";
import { withStateKept } from "../../common/config/changes/state_topics.ts";
import { RestoreConfig } from "../../common/core/backups.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { type Point, recordCountOf, type SavedTopic } from "./point.ts";
import type { Repository } from "./repository.ts";

/**
 * Returns the newest point that is not later than `atMs`, and that has `topic` if one is named. Throws if that may be a
 * point which cannot be read, because only the user can accept an older state.
 */
export async function choosePoint(
  repository: Repository,
  { atMs = Infinity, topic }: { readonly atMs?: number | undefined; readonly topic?: string | undefined },
): Promise<Point> {
  const all = await repository.existingPoints();
  const early = all.filter(({ timeMs }) => timeMs <= atMs);
  const at = atMs === Infinity ? "" : ` at or before ${new Date(atMs).toISOString()}`;
  if (early.length === 0) {
    const first = new Date(all[0]!.timeMs).toISOString();
    throw new CommandError(`${repository.name} has no restore point${at}; its first one is from ${first}`);
  }
  for (const [index, name] of early.reverse().entries()) {
    const point = await repository.tryPoint(name);
    if (point instanceof StoreError) {
      const { newest } = await repository.newestPoint(early.slice(index + 1));
      if (newest === null) throw point;
      const time = new Date(newest.name.timeMs).toISOString();
      throw new CommandError([
        point.message,
        `To restore the last readable point before it, pass --at ${time}`,
      ]);
    }
    if (topic === undefined || point.topics.some(({ name }) => name === topic)) return point;
  }
  throw new CommandError(`no restore point${at} has the topic "${topic}"`);
}

/** Returns the configs of a topic that is restored at `nowMs`. `warn` is told of each one that Sluice does not accept. */
export function restoredConfigs(
  { name: topic, configs }: Pick<SavedTopic, "name" | "configs">,
  { nowMs, warn }: { readonly nowMs: number; readonly warn: (text: string) => void },
): Map<string, string> {
  const accepted = Object.entries(configs).filter(([name, value]) => {
    const problem = validateTopicSettings(new Map([[name, value]]));
    if (problem !== null) warn(`the config ${name} of topic "${topic}" is not restored: ${problem}`);
    return problem === null;
  });
  return withStateKept(topic, [...accepted, [RestoreConfig.timeMs, String(nowMs)]]);
}

/** An earlier topic with the name of a restored one. */
export interface Namesake {
  readonly topic: string;
  /** The time of the last point that has it, in Unix milliseconds. */
  readonly timeMs: number;
  readonly records: number;
}

/** Finds the topics that had the names of `topics` before `point`. Passes over the points that cannot be read. */
export async function findNamesakes(
  repository: Repository,
  { point, topics }: { readonly point: Point; readonly topics: readonly SavedTopic[] },
): Promise<Namesake[]> {
  const earlier = (await repository.points()).filter(({ timeMs }) => timeMs < point.timeMs);
  const ids = new Map(topics.map(({ name, id }) => [name, id]));
  // A topic that is as old as the backup needs no search.
  const oldest = earlier[0] && await repository.tryPoint(earlier[0]);
  for (const { name, id } of oldest === undefined || oldest instanceof StoreError ? [] : oldest.topics) {
    if (ids.get(name) === id) ids.delete(name);
  }
  const found: Namesake[] = [];
  for await (const [{ timeMs }, other] of repository.readPoints(ids.size === 0 ? [] : earlier.reverse())) {
    for (const topic of other instanceof StoreError ? [] : other.topics) {
      if ((ids.get(topic.name) ?? topic.id) === topic.id) continue;
      found.push({ topic: topic.name, timeMs, records: recordCountOf([topic]) });
      ids.delete(topic.name);
    }
    if (ids.size === 0) break;
  }
  return found;
}
