/**
 * The section `topics` of a cluster file. Applying it creates topics, changes their configs and replication factors,
 * and adds partitions. It cannot remove partitions. With `--prune`, it deletes the topics that the file omits,
 * except internal topics, those that begin with `__`, and those of stream applications and mirrors.
 */

import { topicsWithAutomaticFactor } from "../../../client/admin/configs.ts";
import { replicationFactors } from "../../../client/admin/moves/reassignments.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { TopicMetadata } from "../../../client/cluster.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { topicTable } from "../../../common/config/table.ts";
import { applicationOf, applicationsAmong } from "../../../common/core/topic_names.ts";
import { APPLICATION_LOGS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import { topicName } from "../fields.ts";
import { mirroredTopics } from "../mirrors/topics.ts";
import { createTopic, growStep, planCreation, planReplicationFactors } from "../topics/change.ts";
import { accepted, exportedConfigs, ownConfigs, planConfigs, WantedConfigs } from "./configs.ts";
import type { Field } from "./field.ts";
import type { Sources } from "./secrets.ts";
import { isPruned, type PlanOptions, type Section, type Target, tellBeyond } from "./section.ts";
import { concurrent, mustBeAccepted, type Step } from "../plan.ts";
import { planDeletion } from "../topics/delete.ts";
import { keptPartitioner } from "../topics/kept_partitioner.ts";
import { holdsOwnState } from "../topics/own_state.ts";
import { usesOf } from "../topics/readers.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";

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

/** Leaves out the topics that brokers, schema registries and stream applications create for themselves. */
function usersTopics(all: readonly TopicMetadata[]): TopicMetadata[] {
  const applications = applicationsAmong(all.map(({ name }) => name));
  return all.filter(({ name, isInternal }) =>
    !isInternal && !holdsOwnState(name) && name !== APPLICATION_LOGS_TOPIC &&
    applicationOf(name, applications) === undefined
  );
}

const isReserved = (name: string) => name.startsWith("__");

async function notedFactors(topics: readonly TopicMetadata[], target: Target) {
  const { factors, warning } = await replicationFactors(target.cluster, topics);
  if (warning !== undefined) target.note(warning);
  return factors;
}

async function planNew(wanted: WantedTopic, options: PlanOptions): Promise<Step[]> {
  const { name, partitions, replicationFactor } = wanted;
  const configs = wanted.configs.changesOf([], options);
  const { steps } = await planCreation(options.cluster, [name], { partitions, replicationFactor, configs });
  return (await accepted(steps, options)).map((one) => ({ ...one, isIndependent: false }));
}

function refuseImpossible({ partitions, fields }: WantedTopic, now: TopicMetadata): void {
  if (partitions !== undefined && partitions < now.partitions.length) {
    throw fields.partitions!.impossible(
      `cannot reduce the partitions from ${now.partitions.length} to ${partitions}`,
    );
  }
}

/** Plans the reassignments for the topics whose replication factor differs from the file's. */
async function planReplicas(
  topics: readonly WantedTopic[],
  existing: ReadonlyMap<string, TopicMetadata>,
  options: PlanOptions,
): Promise<Step[]> {
  const compared = topics.filter((one) => one.replicationFactor !== undefined && existing.has(one.name));
  const factorsOf = await notedFactors(compared.map(({ name }) => existing.get(name)!), options);
  const changed = compared.filter(({ name, replicationFactor }) => {
    const factors = factorsOf.get(name)!;
    const isKept = options.keepsReplicas === true && factors[0]! > replicationFactor!;
    if (factors[0] !== replicationFactor && !isKept) return true;
    // Somebody may have given some partitions more replicas, which a file that matches the others does not take away.
    if (isKept || factors.length > 1) {
      options.note(
        `topic "${name}" has the replication factor ${factors.join(" or ")}, but the file has ` +
          `${replicationFactor}; run "sluice topic alter ${name} --replication-factor ${replicationFactor}"`,
      );
    }
    return false;
  });
  if (changed.length === 0) return [];
  const factors = new Map(changed.map(({ name, replicationFactor }) => [name, replicationFactor!]));
  const { steps } = await changed[0]!.field.requested(
    planReplicationFactors(options.cluster, factors, { mayLeaveOneReplica: options.force }),
  );
  await mustBeAccepted(options.cluster, steps);
  return steps.map((one) => ({ ...one, isIndependent: false }));
}

async function planChange(wanted: WantedTopic, now: TopicMetadata, options: PlanOptions): Promise<Step[]> {
  const { cluster, force } = options;
  const { name, partitions: count } = wanted;
  const resource = { type: ConfigResourceType.TOPIC, name };
  if (count === undefined || count === now.partitions.length) {
    return await planConfigs(wanted.configs, resource, options);
  }
  const kept = await keptPartitioner(cluster, name, wanted.configs.entries);
  const steps = await planConfigs(wanted.configs, resource, { ...options, implied: kept });
  const growth = await accepted([await growStep(cluster, { topic: name, count, force })], options);
  return kept.length > 0 ? [...steps, ...growth] : [...growth, ...steps];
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
      const { cluster } = options;
      const existing = new Map((await listTopics(cluster)).map((one) => [one.name, one]));
      // New partitions get as many replicas as the first partition is going to have, so the moves come first.
      const moves = await planReplicas(topics, existing, options);
      const steps = await mapConcurrently(topics, async (wanted) => {
        const now = existing.get(wanted.name);
        if (now === undefined) return await wanted.field.requested(planNew(wanted, options));
        refuseImpossible(wanted, now);
        return await wanted.field.requested(planChange(wanted, now, options));
      });
      const mirrored = await mirroredTopics(cluster, [...existing.keys()]);
      const unnamed = usersTopics([...existing.values()]).map(({ name }) => name)
        .filter((name) => !entries.has(name) && !isReserved(name) && !mirrored.has(name));
      tellBeyond(options, "topic", unnamed);
      const others = unnamed.filter((name) => isPruned(options, name));
      if (others.length === 0) return [...moves, ...concurrent(steps.flat())];
      const uses = await usesOf(cluster);
      const deletions = await mapConcurrently(
        others,
        async (topic) => await planDeletion(cluster, [topic], { force: false, uses: await uses(topic) }),
      );
      return [...moves, ...concurrent(steps.flat()), ...concurrent(deletions.flatMap((one) => one.steps))];
    };
  },
  async export(target, variables) {
    const { cluster } = target;
    const existing = usersTopics(await listTopics(cluster));
    // A mirror creates its own topics, and would skip those that a file has created.
    const mirrored = await mirroredTopics(cluster, existing.map(({ name }) => name));
    const all = existing.filter(({ name }) => !mirrored?.get(name)?.isReadOnly);
    const topics = all.filter(({ name }) => !isReserved(name));
    for (const { name } of all.filter(({ name }) => isReserved(name))) {
      target.note(`topic "${name}" is not exported, because its name begins with "__"`);
    }
    const own = await mapConcurrently(
      topics,
      ({ name }) => ownConfigs(cluster, { type: ConfigResourceType.TOPIC, name }),
    );
    // An automatic replication factor is left out, so that it is automatic in the other cluster too.
    const automatic = await topicsWithAutomaticFactor(cluster, topics.map(({ name }) => name));
    const factorsOf = await notedFactors(topics.filter(({ name }) => !automatic.has(name)), target);
    return new Map(topics.map((topic, index) => {
      const factors = factorsOf.get(topic.name) ?? [];
      if (factors.length > 1) {
        target.note(
          `the partitions of topic "${topic.name}" have ${
            factors.join(" or ")
          } replicas; the highest number is exported`,
        );
      }
      const configs = exportedConfigs(own[index]!, variables);
      const counts = {
        partitions: topic.partitions.length,
        ...factors.length > 0 && { replicationFactor: factors.at(-1) },
      };
      return [topic.name, { ...counts, ...configs.size > 0 && { configs } }];
    }));
  },
};
