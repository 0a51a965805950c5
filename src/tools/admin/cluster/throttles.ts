/**
 * Removes the throttle after reassignments or moves between disks, and restores the operator's earlier settings. A
 * command calls `readEarlierThrottles` before it starts the moves, to record those settings. Afterwards it passes the result
 * through `splitRemoval` to the operation `removeThrottles`.
 */

import { describeLogDirs } from "../../../client/admin/cluster.ts";
import { alterConfigs } from "../../../client/admin/configs.ts";
import { listReassignments } from "../../../client/admin/moves/reassignments.ts";
import {
  DISK_RATE,
  diskThrottleConfigs,
  FOLLOWER_RATE,
  isMarked,
  operatorSettings,
  resourceOf,
  type ThrottleConfig,
  throttleConfigs,
  throttledTopics,
  type ThrottleSetting,
  throttleSettings,
  topicsWithThrottledMove,
} from "../../../client/admin/moves/throttle.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { brokerId, topicName, warnings, warningsOf } from "../fields.ts";
import { changeOperation, type GivenInput, operation } from "../operation.ts";
import { batch, concurrent, errorOf, type Step } from "../plan.ts";
import { integer, list, nullable, oneOf, optional, string, struct } from "../schema.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { otherBrokers } from "./brokers.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";

const RETRY_ADVICE = 'run "sluice cluster reassign --wait" when it is back';

const setting = struct({
  kind: oneOf(["broker", "topic"]),
  owner: string({ description: "The id of the broker, or the name of the topic.", maxLength: 249 }),
  name: string({ maxLength: 255 }),
  value: string(),
});

export const removeThrottles = changeOperation({
  name: "removeThrottles",
  tag: "Cluster",
  summary: "Removes the throttle of reassignments",
  description: "Without input, removes the throttle of all topics, unless a reassignment is running.",
  needs: [ClusterPermission.ALTER_CONFIGS, TopicPermission.ALTER_CONFIGS],
  input: {
    topics: optional(list(topicName, { description: "The topics whose reassignments have finished." })),
    brokers: optional(
      list(brokerId, { description: "Instead: the brokers whose moves between disks have ended." }),
    ),
    earlier: optional(list(setting, { description: "Settings that get these values back instead." })),
    spared: optional(
      list(brokerId, { description: "Brokers that got no throttle, and keep their settings." }),
    ),
  },
  output: struct({ warnings }),
  async plan(cluster, { topics, brokers, earlier = [], spared = [] }) {
    if ((brokers ?? topics) === undefined && (await listReassignments(cluster)).length > 0) {
      return { steps: [], output: () => warningsOf([]), facts: [] };
    }
    const names = brokers ? [] : topics ?? await throttledTopics(cluster);
    await cluster.refresh([]);
    const running = [...cluster.brokers.keys()];
    const ids = brokers ??
      [...running, ...await otherBrokers(cluster, running)].filter((id) => !spared.includes(id));
    const configs = brokers ? diskThrottleConfigs(ids) : throttleConfigs(ids, names);
    const removals = await mapConcurrently(
      Map.groupBy(configs, ownerOf).values(),
      (same) => planOwnerRemoval(cluster, same, earlier),
    );
    return {
      steps: concurrent(removals.flatMap(({ steps }) => steps)),
      output: () => warningsOf(removals.map(({ warning }) => warning)),
      facts: removals.flatMap(({ now }) => now),
    };
  },
});

const ownerOf = ({ kind, owner }: ThrottleConfig) => `${kind} ${owner}`;
const keyOf = ({ kind, owner, name }: ThrottleConfig) => `${kind} ${owner} ${name}`;

export function settingText({ kind, owner, name, value }: ThrottleSetting): string {
  return `${name}=${value} on ${kind} ${owner}`;
}

interface OwnerRemoval {
  readonly steps: readonly Step[];
  /** The settings that the steps replace, as far as they are known. */
  readonly now: readonly ThrottleSetting[];
  /** Set if the throttle cannot be removed, because its broker is down. */
  readonly warning?: string;
}

/**
 * Plans the end of the throttle of one broker or topic. A config that seems to have its value already is sent too,
 * because a broker may not have heard of the last change yet.
 */
async function planOwnerRemoval(
  cluster: Cluster,
  same: readonly ThrottleConfig[],
  earlier: readonly ThrottleSetting[],
): Promise<OwnerRemoval> {
  const first = same[0]!;
  const name = ownerOf(first);
  const isOfBroker = first.kind === "broker";
  let isDown = isOfBroker && !cluster.brokers.has(Number(first.owner));
  // The old values are only shown, so a user who may not read them can still remove them.
  const now = isDown ? null : await throttleSettings(cluster, same).catch((error) => {
    isDown = isOfBroker && isConnectionError(error);
    if (isDown || error instanceof BrokerError) return null;
    throw error;
  });
  const valueIn = (all: readonly ThrottleSetting[] | null, config: ThrottleConfig) =>
    all?.find((one) => keyOf(one) === keyOf(config))?.value ?? null;
  const configs = same.map((one) => ({ name: one.name, value: valueIn(earlier, one) }));
  const send = async (validateOnly: boolean) => [errorOf(
    `remove the throttle of ${name}`,
    await alterConfigs(cluster, resourceOf(first), configs, { validateOnly, byController: isDown }),
  )];
  // Apache Kafka takes the configs of a broker only from that broker.
  const [refusal] = isDown ? await send(true) : [];
  if (refusal) {
    const warning = `${name} is down, and any throttle stays there (${refusal.message})`;
    return {
      steps: [],
      now: [],
      warning: first.name === DISK_RATE ? warning : `${warning}; ${RETRY_ADVICE}`,
    };
  }
  const change: Change = {
    action: configs.every(({ value }) => value === null) ? "delete" : "change",
    kind: "throttle",
    name,
    details: same.map((one, at) =>
      `${one.name}: ${valueIn(now, one) ?? (now ? "none" : "unknown")} -> ${configs[at]!.value ?? "none"}`
    ),
    ...isDown &&
      { warning: "it is down, so the controller ends any throttle there; the old values are unknown" },
  };
  return {
    steps: batch([change], () => send(false), { check: () => send(true), isIndependent: true }),
    now: now ?? [],
  };
}

type Removal = GivenInput<typeof removeThrottles.input>;

/**
 * Splits a removal into the part that can run `now`, and the part that `stays` because running moves use it; null if
 * none does. Those moves use the rates of all brokers, but only the lists of their own topics.
 */
export async function splitRemoval(
  cluster: Cluster,
  input: Removal,
): Promise<{ readonly now: Removal; readonly stays: Removal | null }> {
  if (input.topics === undefined) return { now: input, stays: null };
  const used = await topicsWithThrottledMove(cluster);
  if (used.size === 0) return { now: input, stays: null };
  await cluster.refresh([]);
  const running = [...cluster.brokers.keys()];
  const spared = [...running, ...await otherBrokers(cluster, running)];
  const earlier = input.earlier?.filter(({ kind, owner }) => kind === "broker" || used.has(owner)) ?? [];
  return {
    now: { ...input, topics: input.topics.filter((name) => !used.has(name)), spared },
    stays: { topics: input.topics.filter((name) => used.has(name)), earlier },
  };
}

/** What becomes of the existing throttles when some moves have ended. */
export interface ThrottleEnding {
  /** The input of {@link removeThrottles}; null if the throttles stay as they are. */
  readonly input: Removal | null;
  readonly warnings: readonly string[];
}

/**
 * Reads the throttles before moves begin: those of the partitions of `topics`, or those between the disks of `brokers`.
 * Settings that belong to another move are not an operator's own, so they are removed and not restored. Changes
 * nothing. `isThrottled` says whether the new moves will set a throttle of their own.
 */
export async function readEarlierThrottles(
  cluster: Cluster,
  scope: { readonly topics: readonly string[] } | { readonly brokers: readonly number[] },
  { isThrottled }: { readonly isThrottled: boolean },
): Promise<ThrottleEnding> {
  try {
    await cluster.refresh([]);
    const isOfDisks = "brokers" in scope;
    const configs = isOfDisks
      ? diskThrottleConfigs(scope.brokers)
      : throttleConfigs([...cluster.brokers.keys()], scope.topics);
    const settings = await throttleSettings(cluster, configs);
    const earlier = operatorSettings(settings);
    const isInUse = settings.length > 0 &&
      (isOfDisks
        ? (await describeLogDirs(cluster)).some((one) =>
          scope.brokers.includes(one.brokerId) && one.futures.length > 0
        )
        : (await topicsWithThrottledMove(cluster)).size > 0);
    if (!isInUse && !isThrottled) return { input: null, warnings: [] };
    // The rate between disks has no mark that says who has set it.
    if (!isInUse || !isOfDisks) {
      const spared = await otherBrokers(cluster, [...cluster.brokers.keys()]);
      return { input: { ...scope, earlier, spared }, warnings: [] };
    }
    const warnings = earlier.map((one) =>
      `an existing throttle will be removed when the reassignments finish: ${settingText(one)}`
    );
    return { input: scope, warnings };
  } catch (error) {
    // Reassignments must work without the permission to read configs, and while a broker is unreachable.
    if (!isThrottled) return { input: null, warnings: [`any existing throttle stays; ${messageOf(error)}`] };
    return {
      input: scope,
      warnings: [`any existing throttle will be removed when the reassignments finish; ${messageOf(error)}`],
    };
  }
}

/** The brokers or topics on which a reassignment has set a throttle. */
function markedOwners(settings: readonly ThrottleSetting[], kind: ThrottleConfig["kind"]): string[] {
  return [...new Set(settings.filter((one) => one.kind === kind && isMarked(one)).map(({ owner }) => owner))];
}

/**
 * Finds the throttles that earlier commands have left behind, such as interrupted ones. The warnings name the throttles
 * that stay. Nothing ends while a reassignment runs.
 */
export async function readLeftoverThrottles(
  cluster: Cluster,
): Promise<ThrottleEnding & { readonly settings: readonly ThrottleSetting[] }> {
  if ((await listReassignments(cluster)).length > 0) return { input: null, warnings: [], settings: [] };
  const settings = await throttleSettings(cluster, throttleConfigs([], await throttledTopics(cluster)));
  const running = [...cluster.brokers.keys()];
  const down = new Set(await otherBrokers(cluster, running));
  for (const id of running) {
    try {
      settings.push(...await throttleSettings(cluster, throttleConfigs([id], [])));
    } catch (error) {
      if (!isConnectionError(error)) throw error;
      down.add(id);
    }
  }
  const brokers = new Set(markedOwners(settings, "broker"));
  const earlier = operatorSettings(settings);
  return {
    settings,
    input: {
      topics: markedOwners(settings, "topic"),
      earlier,
      spared: [...running, ...down].filter((id) => !brokers.has(String(id))),
    },
    warnings: [
      ...Array.from(down, (id) => `broker ${id} is down, and any throttle stays there; ${RETRY_ADVICE}`),
      ...earlier.map((one) =>
        `a throttle stays, because no reassignment of Sluice has set it: ${settingText(one)}`
      ),
    ],
  };
}

const READS_THROTTLES = [
  ClusterPermission.DESCRIBE,
  ClusterPermission.DESCRIBE_CONFIGS,
  TopicPermission.DESCRIBE,
  TopicPermission.DESCRIBE_CONFIGS,
];

export const listLeftoverThrottles = operation({
  name: "listLeftoverThrottles",
  route: "GET /admin/leftover-throttles",
  tag: "Cluster",
  summary: "Lists the throttles that finished or cancelled reassignments have left",
  description: "The lists are empty while a reassignment is running.",
  needs: READS_THROTTLES,
  input: {},
  output: struct({
    brokers: list(struct({ id: integer(), bytesPerSecond: nullable(integer()) })),
    topics: list(string()),
    warnings,
  }),
  waitsFor: "controller",
  async run(cluster) {
    const { settings, warnings } = await readLeftoverThrottles(cluster);
    const brokers = markedOwners(settings, "broker").map((id) => {
      const rate = settings.find(({ owner, name }) => owner === id && name === FOLLOWER_RATE);
      return { id: Number(id), bytesPerSecond: rate === undefined ? null : Number(rate.value) };
    });
    return {
      brokers: brokers.sort((a, b) => a.id - b.id),
      topics: markedOwners(settings, "topic"),
      ...warningsOf(warnings),
    };
  },
});

export const removeLeftoverThrottles = changeOperation({
  name: "removeLeftoverThrottles",
  route: "DELETE /admin/leftover-throttles",
  tag: "Cluster",
  summary: "Removes the throttles that finished or cancelled reassignments have left",
  description:
    "Limits that were set before them are restored. Nothing changes while a reassignment is running.",
  needs: [...READS_THROTTLES, ...removeThrottles.needs],
  input: {},
  output: struct({ warnings }),
  async plan(cluster) {
    const { input, warnings } = await readLeftoverThrottles(cluster);
    const removal = input && await removeThrottles.plan(cluster, input);
    return { steps: removal?.steps ?? [], output: () => warningsOf(warnings) };
  },
});
