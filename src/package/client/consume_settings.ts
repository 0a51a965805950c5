/** Validates the options of `consume`, and creates the reader that they describe. */

import type { ConsumeOptions } from "./index.d.cts";
import type { Cluster } from "../../client/cluster.ts";
import { defaultFetcherOptions, type FetcherOptions } from "../../client/consumer/options.ts";
import { TopicsReader } from "../../client/consumer/topics_reader.ts";
import { assignorNames } from "../../client/group/assignors/names.ts";
import { kafkaJsAssignor } from "../../client/group/assignors/round_robin.ts";
import { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import { defaultGroupConsumerOptions, type RebalanceListener } from "../../client/group/member/options.ts";
import { protocolFor } from "../../client/group/member/protocol_choice.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { UsageError } from "../../common/core/errors.ts";
import { checkOptions } from "../../common/core/input/options.ts";
import { ANY, BOOLEAN, FUNCTION, oneOf, type Rule, TEXT } from "../../common/core/input/rules.ts";
import { durationMsOf, timeoutMsOf } from "./durations.ts";
import { ON_UNREADABLE, SIGNAL } from "./calls.ts";
import { positionOf, START } from "./places.ts";
import { LOOKUP_INTERVAL_MS, type Subscription } from "./subscription.ts";

type Options = ConsumeOptions<unknown, unknown>;

/** A member offers all assignors by default, so that it can join a group of any common client. */
const ASSIGNORS = [...assignorNames, "kafkajs"] as const;
const ASSIGNOR = oneOf(...ASSIGNORS);

const OPTIONS: Readonly<Record<keyof ConsumeOptions, Rule>> = {
  group: TEXT,
  from: START,
  autoCommit: BOOLEAN,
  isolation: oneOf("read_committed", "read_uncommitted"),
  protocol: oneOf("consumer", "classic"),
  assignors: [
    `a list of ${ASSIGNOR[0]}`,
    (list) => Array.isArray(list) && list.length > 0 && list.every(ASSIGNOR[1]),
  ],
  instanceId: TEXT,
  sessionTimeout: ANY,
  processingTimeout: ANY,
  outageTimeout: ANY,
  onUnreadable: ON_UNREADABLE,
  onAssigned: FUNCTION,
  onRevoked: FUNCTION,
  key: ANY,
  value: ANY,
  signal: SIGNAL,
};
/** With the consumer protocol, the brokers decide these. */
const CLASSIC_OPTIONS = ["assignors", "sessionTimeout"] as const;
const GROUP_OPTIONS = [
  "autoCommit",
  "protocol",
  "instanceId",
  "processingTimeout",
  ...CLASSIC_OPTIONS,
] as const;

/** Throws {@link UsageError} for an option that is invalid or would have no effect. */
export function checkConsumeOptions(options: Options): void {
  checkOptions("consume", options, OPTIONS);
  const ofGroup = GROUP_OPTIONS.find((name) => options[name] !== undefined);
  if (ofGroup !== undefined && options.group === undefined) {
    throw new UsageError(`consume: the option "${ofGroup}" requires the option "group"`);
  }
  const classic = CLASSIC_OPTIONS.find((name) => options[name] !== undefined);
  if (classic !== undefined && options.protocol === "consumer") {
    throw new UsageError(`consume: the option "${classic}" requires the protocol "classic"`);
  }
  timeoutsOf(options);
  outageTimeoutMsOf(options);
}

export function outageTimeoutMsOf(
  { outageTimeout = defaultFetcherOptions.outageTimeoutMs }: Options,
): number {
  return outageTimeout === Infinity ? Infinity : durationMsOf(outageTimeout, "consume: outageTimeout", 1);
}

function timeoutsOf(options: Options) {
  const defaults = defaultGroupConsumerOptions;
  const { sessionTimeout = defaults.sessionTimeoutMs, processingTimeout = defaults.rebalanceTimeoutMs } =
    options;
  const sessionTimeoutMs = timeoutMsOf(sessionTimeout, "consume: sessionTimeout");
  return {
    sessionTimeoutMs,
    rebalanceTimeoutMs: timeoutMsOf(processingTimeout, "consume: processingTimeout"),
    heartbeatIntervalMs: Math.min(defaults.heartbeatIntervalMs, sessionTimeoutMs / 3),
  };
}

/** Looks up what the reader needs. Resolves with a function that creates it; nothing runs before that. */
export async function prepareReader(
  cluster: Cluster,
  options: Options,
  { subscription, listener, onResponse }: {
    readonly subscription: Subscription;
    readonly listener: RebalanceListener;
    onResponse(): void;
  },
): Promise<() => GroupConsumer | TopicsReader> {
  const { group: groupId, from = "start", isolation = "read_committed", assignors = ASSIGNORS } = options;
  const startAt = positionOf(from);
  const fetcher: Partial<FetcherOptions> = {
    isolation,
    onResponse,
    outageTimeoutMs: outageTimeoutMsOf(options),
    resetTo: startAt,
    mayVanish: (topic) => subscription.outlives(topic),
    onReset: (place, offset, to) =>
      cluster.options.logger.warn("the fetch offset is out of range and was reset", {
        reason: `${keyOf(place)} continues at ${to} instead of ${offset}`,
      }),
  };
  await subscription.open();
  const common = { topics: subscription.topics, startAt, fetcher, listener };
  if (groupId === undefined) {
    return () => new TopicsReader(cluster, { ...common, chosen: subscription.chosen });
  }
  const isClassic = CLASSIC_OPTIONS.some((name) => options[name] !== undefined);
  const protocol = options.protocol ?? (isClassic ? "classic" : await protocolFor(cluster, groupId));
  return () =>
    new GroupConsumer(cluster, {
      ...common,
      ...timeoutsOf(options),
      ...options.autoCommit === false && { autoCommitIntervalMs: null },
      groupId,
      protocol,
      waitsForFirstJoin: true,
      groupInstanceId: options.instanceId ?? null,
      assignors: assignors.map((name) => name === "kafkajs" ? kafkaJsAssignor : name),
      metadataMaxAgeMs: LOOKUP_INTERVAL_MS,
    });
}
