/** The section `topics` of a cluster file. */

import { ResourceType } from "../../client/admin/configs.ts";
import { growTopic, listTopics } from "../../client/admin/topics.ts";
import type { TopicMetadata } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { topicTable } from "../../config/table.ts";
import { topicName } from "../fields.ts";
import { alterTopic, createTopic, deleteTopic } from "../topics/change.ts";
import { configsByName, exportedConfigs, ownConfigs, validateConfigs, WantedConfigs } from "./configs.ts";
import type { Field } from "./field.ts";
import type { Sources } from "./secrets.ts";
import { forEach, type PlanOptions, type Section, type Step, step } from "./section.ts";

type WantedTopic = ReturnType<typeof readTopic>;

function readTopic(name: string, field: Field, sources: Sources) {
  const fields = field.fields(["partitions", "replicationFactor", "configs"]);
  return {
    name: field.parsed(() => topicName.read(name)),
    field,
    fields,
    partitions: fields.partitions?.read(createTopic.input.partitions),
    replicationFactor: fields.replicationFactor?.read(createTopic.input.replicationFactor),
    configs: new WantedConfigs(fields.configs, topicTable, sources),
  };
}

/** Returns false for the internal topics that brokers and schema registries manage themselves. */
function isUsersTopic({ name, isInternal }: TopicMetadata): boolean {
  return !isInternal && !name.startsWith("__") && name !== "_schemas";
}

/**
 * Returns the replication factor of a topic: the lowest replica count among its partitions. A higher count may be
 * temporary, because a partition has extra replicas during a reassignment.
 */
function replicationFactorOf({ partitions }: TopicMetadata): number {
  return partitions.reduce((least, { replicas }) => Math.min(least, replicas.length), Infinity);
}

async function planCreation(wanted: WantedTopic, options: PlanOptions): Promise<Step[]> {
  const { name, partitions, replicationFactor } = wanted;
  const changes = wanted.configs.changesOf([], options);
  const configs = Object.fromEntries(changes.map(({ name, value }) => [name, value!]));
  const input = { topic: name, partitions, replicationFactor, configs };
  await createTopic.run(options.cluster, { ...input, validateOnly: true });
  const details = [
    ...Object.entries({ partitions, replicationFactor }).flatMap(([key, count]) =>
      count ? `${key}: ${count}` : []
    ),
    ...changes.map(({ detail }) => detail),
  ];
  return [
    step({ action: "create", kind: "topic", name, details }, () => createTopic.run(options.cluster, input)),
  ];
}

function refuseImpossible({ partitions, replicationFactor, fields }: WantedTopic, now: TopicMetadata): void {
  if (partitions !== undefined && partitions < now.partitions.length) {
    throw fields.partitions!.impossible(
      `cannot reduce the partitions from ${now.partitions.length} to ${partitions}`,
    );
  }
  if (replicationFactor !== undefined && replicationFactor !== replicationFactorOf(now)) {
    throw fields.replicationFactor!.impossible(
      `cannot change the replication factor from ${replicationFactorOf(now)} to ${replicationFactor}; ` +
        'move the replicas with "sluice cluster reassign" first',
    );
  }
}

async function planChange(wanted: WantedTopic, now: TopicMetadata, options: PlanOptions): Promise<Step[]> {
  const { cluster } = options;
  const { name } = wanted;
  const resource = { type: ResourceType.TOPIC, name };
  const changes = wanted.configs.changesOf(await ownConfigs(cluster, resource), options);
  const details = changes.map(({ detail }) => detail);
  if (changes.length > 0) await validateConfigs(cluster, resource, changes);
  const partitions = wanted.partitions === now.partitions.length ? undefined : wanted.partitions;
  if (partitions !== undefined) {
    mustSucceed("cannot add partitions", await growTopic(cluster, name, partitions, { validateOnly: true }));
    details.unshift(`partitions: ${now.partitions.length} -> ${partitions}`);
  }
  if (details.length === 0) return [];
  const input = { topic: name, partitions, configs: configsByName(changes) };
  return [step({ action: "change", kind: "topic", name, details }, () => alterTopic.run(cluster, input))];
}

/** Throws if two topic names differ only in `.` versus `_`, because the brokers reject such names. */
function refuseCollisions(topics: readonly WantedTopic[]): void {
  for (const [first, second] of Map.groupBy(topics, ({ name }) => name.replaceAll(".", "_")).values()) {
    if (second !== undefined) throw second.field.invalid(`the name collides with "${first!.name}"`);
  }
}

export const topicsSection: Section = {
  read(section, sources) {
    const entries = section.entries();
    const topics = [...entries].map(([name, field]) => readTopic(name, field, sources));
    refuseCollisions(topics);
    return async (options) => {
      const { cluster, prune } = options;
      const existing = new Map((await listTopics(cluster)).map((one) => [one.name, one]));
      const steps = await forEach(topics, async (wanted) => {
        const now = existing.get(wanted.name);
        if (now === undefined) return await wanted.field.requested(planCreation(wanted, options));
        refuseImpossible(wanted, now);
        return await wanted.field.requested(planChange(wanted, now, options));
      });
      const others = [...existing.values()].filter((one) =>
        prune && isUsersTopic(one) && !entries.has(one.name)
      );
      const deletions = others.map(({ name }) =>
        step(
          { action: "delete", kind: "topic", name, details: ["with all its records"] },
          () => deleteTopic.run(cluster, { topic: name }),
        )
      );
      return [...steps.flat(), ...deletions];
    };
  },
  async export({ cluster }, variables) {
    const topics = (await listTopics(cluster)).filter(isUsersTopic);
    const own = await forEach(topics, ({ name }) => ownConfigs(cluster, { type: ResourceType.TOPIC, name }));
    return new Map(topics.map((topic, index) => {
      const configs = exportedConfigs(own[index]!, variables);
      const counts = { partitions: topic.partitions.length, replicationFactor: replicationFactorOf(topic) };
      return [topic.name, { ...counts, ...configs.size > 0 && { configs } }];
    }));
  },
};
