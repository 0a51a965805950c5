/**
 * The operations that move all replicas off a broker, and that cancel and undo this. A drain cordons the broker and
 * starts the reassignments. Neither operation waits for its reassignments.
 */

import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { CORDON, cordonBroker } from "../../../client/admin/brokers.ts";
import { brokerConfigValue, topicsWithAutomaticFactor } from "../../../client/admin/configs.ts";
import {
  alterReassignments,
  listReassignments,
  type Reassignment,
  type ReplicasWanted,
} from "../../../client/admin/moves/reassignments.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { AUTOMATIC_REPLICAS } from "../../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  type BalanceInput,
  type BalancePartition,
  balanceSteps,
  planDrain,
} from "../../../common/placement/balance_plan.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { effect } from "../effects.ts";
import { brokerId } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import { boolean, list, struct, withDefault } from "../schema.ts";
import { type Attempt, batch, errorsByName, needing, type Step, step } from "../plan.ts";
import { checkBrokers, otherBrokers, runningBrokers } from "./brokers.ts";
import { force } from "./move_losses.ts";
import {
  moveOf,
  moveSteps,
  moveWarnings,
  type PlannedMove,
  plannedMove,
  throttle,
  warnings,
} from "./moves.ts";
import { type Cluster } from "../../../client/cluster.ts";

const nameOf = ({ topic, index }: Pick<BalancePartition, "topic" | "index">) => `${topic}-${index}`;

/**
 * Plans the moves that take all replicas off the broker `node`, except for the partitions in `givenUp`.
 *
 * The replicas that these partitions have on unregistered brokers move too, because no reassignment may name them.
 *
 * Throws if no other broker can take one of the replicas. With `fewerReplicas`, such a replica is dropped instead,
 * provided that its partition has another replica.
 */
export function drainMoves(
  facts: BalanceInput,
  node: number,
  { fewerReplicas, givenUp }: { readonly fewerReplicas: boolean; readonly givenUp?: ReadonlySet<string> },
): PlannedMove[] {
  checkBrokers([node], facts.brokers.map(({ id }) => id));
  const brokers = facts.brokers.map((one) => one.id === node ? { ...one, isAlive: false } : one);
  const staying = new Set(brokers.map(({ id }) => id).filter((id) => id !== node));
  const before = facts.partitions.map((one) => (
    { ...one, isFixed: !one.replicas.includes(node) || givenUp?.has(nameOf(one)) === true }
  ));
  let partitions = before;
  for (const id of new Set([node, ...before.flatMap(({ isFixed, replicas }) => isFixed ? [] : replicas)])) {
    if (staying.has(id)) continue;
    const targets = new Map(planDrain({ brokers, partitions }, id).map((move) => [nameOf(move), move.to]));
    partitions = partitions.map((one) => ({ ...one, replicas: targets.get(nameOf(one)) ?? one.replicas }));
  }
  const moves = partitions.flatMap(({ isFixed, replicas, ...partition }, at) => {
    if (isFixed) return [];
    const [from, to] = [before[at]!.replicas, replicas.filter((id) => staying.has(id))];
    return { ...partition, from, to, ...to.every((id) => from.includes(id)) && { sizeBytes: 0 } };
  });
  const { planned = [], shrunk = [] } = Object.groupBy(
    moves,
    ({ from, to }) => to.length < from.length ? "shrunk" : "planned",
  );
  const blocked = shrunk.filter(({ to }) => !fewerReplicas || to.length === 0);
  if (blocked.length === 0) return [...planned, ...shrunk].map(moveOf);
  const others = blocked.length - 1;
  const more = others === 0 ? "" : ` and ${others} other partition${others === 1 ? "" : "s"}`;
  throw new OperationError(
    "conflict",
    `no other broker can take the replica of ${nameOf(blocked[0]!)}${more} from broker ${node}`,
    blocked.some(({ to }) => to.length === 0)
      ? "Add a broker first."
      : "Add a broker first, or reduce the replication factor with --fewer-replicas.",
  );
}

/** The step that blocks new replicas on a broker, or allows them again (KIP-1066). */
export function cordonStep(cluster: Cluster, broker: number, isCordoned: boolean, warning?: string): Step {
  const action = `${isCordoned ? "block" : "allow"} new replicas`;
  return needing(
    [ClusterPermission.ALTER_CONFIGS],
    step(
      {
        action: "change",
        kind: "broker",
        name: String(broker),
        details: [action],
        effects: effect(isCordoned ? "broker-cordoned" : "broker-uncordoned"),
        ...warning && { warning },
      },
      async () =>
        mustSucceed(`cannot ${action} on broker ${broker}`, await cordonBroker(cluster, broker, isCordoned)),
    ),
  );
}

export const fewerReplicas = withDefault(
  boolean({ description: "Drop a replica when no other broker can take it." }),
  false,
);

export const drainBroker = changeOperation({
  name: "drainBroker",
  route: "POST /brokers/{broker}/drain",
  tag: "Cluster",
  summary: "Begins to move all replicas away from a broker",
  description:
    "A running broker gets no new replicas until the drain is cancelled. The cluster status shows the progress.",
  needs: [ClusterPermission.ALTER, ClusterPermission.ALTER_CONFIGS, TopicPermission.DESCRIBE],
  input: {
    broker: brokerId,
    fewerReplicas,
    throttle,
    force,
    dryRun: withDefault(boolean({ description: "Only show the reassignments." }), false),
  },
  output: struct({ moves: list(plannedMove), warnings }),
  isDryRun: ({ dryRun }) => dryRun,
  async plan(cluster, { broker, fewerReplicas, throttle, force }) {
    const moves = drainMoves(await balanceFacts(cluster), broker, { fewerReplicas });
    // Only a running broker can be cordoned.
    const cordon = cluster.brokers.has(broker) ? [cordonStep(cluster, broker, true)] : [];
    const steps = [...cordon, ...await moveSteps(cluster, moves, { throttle, force, lacksBrokers: true })];
    return { steps, facts: moves, output: () => ({ moves, ...moveWarnings(steps) }) };
  },
});

/** Whether a running broker reports that it is not cordoned. */
export async function isUncordoned(cluster: Cluster, broker: number): Promise<boolean> {
  return cluster.brokers.has(broker) && await brokerConfigValue(cluster, broker, CORDON) === "";
}

export const cancelDrain = changeOperation({
  name: "cancelDrain",
  route: "POST /brokers/{broker}/drain/cancel",
  tag: "Cluster",
  summary: "Cancels the drain of a broker",
  description:
    "The broker takes new replicas again, and the running reassignments that take replicas off it are cancelled. " +
    "Cancelling or starting a reassignment also needs ALTER on the cluster.",
  needs: [ClusterPermission.ALTER_CONFIGS, ClusterPermission.DESCRIBE],
  input: {
    broker: brokerId,
    moveBack: withDefault(
      boolean({ description: "Also give the broker its share of the replicas and leaders back." }),
      false,
    ),
    throttle,
    force,
  },
  isBodyOptional: true,
  output: struct({
    moves: list(plannedMove, { description: "The reassignments back to the broker." }),
    warnings,
  }),
  async plan(cluster, { broker, moveBack, throttle, force }) {
    if (throttle !== undefined && !moveBack) {
      throw new OperationError("invalid", "a throttle applies only if replicas are moved back");
    }
    const cancelled = (await listReassignments(cluster)).filter(({ removing }) => removing.includes(broker))
      .map((move) => ({ topic: move.topic, partition: move.partition, replicas: formerReplicas(move) }));
    const running = await runningBrokers(cluster, undefined);
    if (!running.includes(broker)) {
      checkBrokers([broker], [...running, ...await otherBrokers(cluster, running)]);
      throw new OperationError("missing", `broker ${broker} is not running`, "Start it and try again.");
    }
    const growing = await growingPartitions(cluster, broker, Math.min(running.length, AUTOMATIC_REPLICAS));
    const warning = growing.size === 0
      ? undefined
      : `the controller will copy ${
        counted(growing.size, "partition")
      } with an automatic replication factor to it`;
    const moves = moveBack ? await returningMoves(cluster, broker, { cancelled, growing }) : [];
    const moving = await moveSteps(cluster, moves, { throttle, force });
    const steps = [
      cordonStep(cluster, broker, false, warning),
      ...[...cancellationSteps(cluster, cancelled), ...moving].map((one) => awaitingUncordon(cluster, one)),
    ];
    return { steps, facts: moves, output: () => ({ moves, ...moveWarnings(steps) }) };
  },
});

type Assignment = TopicPartition & { readonly replicas: readonly number[] };

/** The replicas before a reassignment. A drain puts each new replica in the place of the one that it replaces. */
function formerReplicas({ replicas, adding, removing }: Reassignment): number[] {
  const replaced = [...removing];
  const former = replicas.filter((id) => !removing.includes(id))
    .flatMap((id) => adding.includes(id) ? replaced.shift() ?? [] : id);
  return [...former, ...replaced];
}

/**
 * Cancels reassignments, and then assigns the former replicas. A cancellation alone would leave the drained broker last
 * in each list, and so take its leaders away. A partition whose reassignment has just finished moves back.
 */
function cancellationSteps(cluster: Cluster, former: readonly Assignment[]): Step[] {
  const names = former.map(keyOf);
  const send = async (wanted: readonly ReplicasWanted[]) =>
    errorsByName(
      names,
      await alterReassignments(cluster, wanted, { lacksBrokers: true }),
      (name) => `cancel the reassignment of ${name}`,
    );
  const changes = former.map((one): Change => ({
    action: "change",
    kind: "partition",
    name: keyOf(one),
    details: ["cancel its reassignment", `replicas: ${one.replicas.join()}`],
    effects: effect("reassignments-cancelled"),
  }));
  const run = async () => {
    const refusals = await send(former.map((one) => ({ ...one, replicas: null })));
    return (await send(former)).map((error, at) =>
      refusals[at]?.code === ErrorCode.NO_REASSIGNMENT_IN_PROGRESS ? error : refusals[at] ?? error
    );
  };
  return batch(changes, run, { needs: () => [[ClusterPermission.ALTER]], isIndependent: true });
}

/** Names the partitions without a replica on `broker` whose automatic replication factor rises to `factor`. */
async function growingPartitions(cluster: Cluster, broker: number, factor: number): Promise<Set<string>> {
  const short = (await listTopics(cluster)).flatMap(({ name, partitions }) =>
    partitions.filter(({ replicas }) => replicas.length < factor && !replicas.includes(broker))
      .map(({ index }) => ({ topic: name, index }))
  );
  const automatic = await topicsWithAutomaticFactor(cluster, [...new Set(short.map(({ topic }) => topic))]);
  return new Set(short.filter(({ topic }) => automatic.has(topic)).map(nameOf));
}

/**
 * The reassignments of a rebalance that give `broker` a replica or a leader, once the `cancelled` ones are undone and
 * the `growing` partitions have their replica on it.
 */
async function returningMoves(
  cluster: Cluster,
  broker: number,
  { cancelled, growing }: {
    readonly cancelled: readonly Assignment[];
    readonly growing: ReadonlySet<string>;
  },
): Promise<PlannedMove[]> {
  const facts = await balanceFacts(cluster);
  const former = new Map(cancelled.map((one) => [keyOf(one), one.replicas]));
  const steps = balanceSteps({
    brokers: facts.brokers.map((one) => one.id === broker ? { ...one, isAlive: true } : one),
    // Sizes and traffic would make the planner swap partitions, and only half of a swap leads to the broker.
    partitions: facts.partitions.map(({ sizeBytes: _, bytesPerSecond: __, ...one }) => {
      if (growing.has(nameOf(one))) return { ...one, replicas: [...one.replicas, broker], isFixed: true };
      const replicas = former.get(nameOf(one));
      return replicas === undefined ? one : { ...one, replicas, isFixed: false };
    }),
  });
  const moves = await runSteps(steps, { loop: cluster.options, what: "planning a rebalance" });
  const sizes = new Map(facts.partitions.map((one) => [nameOf(one), one.sizeBytes ?? null]));
  return moves.filter(({ from, to }) =>
    from.includes(broker) ? to[0] === broker && from[0] !== broker : to.includes(broker)
  ).map((move) => ({ ...moveOf(move), sizeBytes: sizes.get(nameOf(move))! }));
}

const UNCORDON_POLL_MS = 100;

/**
 * Repeats a step while the controller refuses it because a broker is cordoned. The controller learns of the end of a
 * cordon only from the broker's next heartbeat (KIP-1066).
 */
function awaitingUncordon(cluster: Cluster, step: Step): Step {
  const { clock, timers, requestTimeoutMs } = cluster.options;
  const isCordoned = ({ error }: Attempt) =>
    error instanceof BrokerError && error.code === ErrorCode.INVALID_REPLICA_ASSIGNMENT &&
    error.message.includes("cordoned");
  const run = async () => {
    const deadlineMs = clock.monotonicMs() + requestTimeoutMs;
    for (;;) {
      const attempts = await step.run();
      if (!attempts.some(isCordoned) || clock.monotonicMs() >= deadlineMs) return attempts;
      await timers.sleep(UNCORDON_POLL_MS);
    }
  };
  return { ...step, run };
}
