/**
 * The findings that a broker contributes to `sluice doctor`. They come from the code behind its `/health` and `/metrics`,
 * so that the command agrees with the probes and the alert rules.
 */

import type { Broker } from "../../../engine/broker/broker.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { mapSteps, type PlainSteps } from "../../../common/core/work/steps.ts";
import type { HttpContext } from "../../../tools/http/context.ts";
import { sampleGroups } from "../../../tools/http/metrics/routes.ts";
import { maxLagSeconds } from "../../../common/metrics/catalog.ts";
import type { GroupSample, NodeFinding } from "../../../common/metrics/samples.ts";
import { THRESHOLDS } from "../../../common/metrics/thresholds.ts";
import { type MemberStatus, statusText } from "../../cores/member_status.ts";
import type { Trends } from "./trends.ts";
import { counted } from "../../../common/core/text/amounts.ts";

/** The health checks whose subjects `doctor` examines in more detail for the whole cluster. */
const CHECKED_BY_DOCTOR = [
  "log-directories",
  "replicas",
  "records",
  "partitions",
  "remote-storage",
  "mirrors",
];

export interface FindingSources {
  readonly context: Pick<HttpContext, "node" | "config" | "clock" | "timers" | "health" | "metrics">;
  readonly broker: Pick<Broker, "partitions" | "metrics">;
  readonly trends: Trends;
  /** The other brokers of the machine, if this is its first broker. */
  readonly others: readonly MemberStatus[];
}

export async function nodeFindings(sources: FindingSources): Promise<NodeFinding[]> {
  const { context, trends, others } = sources;
  const groups = await sampleGroups(context);
  const failed = context.health.checks(() => false)
    .filter(({ name, status }) => status === "down" && !CHECKED_BY_DOCTOR.includes(name));
  return [
    {
      status: "ok",
      check: "uptime",
      detail: `running since ${new Date(context.node.startedMs).toISOString()}`,
    },
    ...failed.map(({ detail }): NodeFinding => ({ status: "wrong", check: "health", detail })),
    ...others.filter(({ state }) => state !== "ready").map((member): NodeFinding => ({
      status: member.state === "starting" ? "note" : "wrong",
      check: "machine",
      detail: statusText(member),
    })),
    ...trends.findings(),
    ...stalledReplicas(sources),
    ...uncleanableLogs(sources),
    ...laggingGroups(groups),
    ...await runSteps(oldTransactions(sources), { loop: context, what: "node findings" }),
    ...omittedMetrics(sources, groups),
  ];
}

function stalledReplicas({ broker }: FindingSources): NodeFinding[] {
  return broker.metrics.fetchStalls().map(({ leaderId, replicas, reason }) => ({
    status: "wrong",
    check: "replication",
    detail: `${counted(replicas, "replica")} cannot fetch from broker ${leaderId}: ${reason}`,
  }));
}

function uncleanableLogs({ broker }: FindingSources): NodeFinding[] {
  return broker.metrics.uncleanableLogs().map(({ log: { name }, reason }) => ({
    status: "wrong",
    check: "compaction",
    detail: `${name} cannot be compacted, so it keeps growing: ${reason}`,
    topic: name.slice(0, name.lastIndexOf("-")),
  }));
}

/** These are only notes, because a group may be stopped on purpose. */
function laggingGroups(groups: readonly GroupSample[]): NodeFinding[] {
  return groups.map((one) => ({ group: one.groupId, seconds: maxLagSeconds(one) ?? 0 }))
    .filter(({ seconds }) => seconds > THRESHOLDS.groupLagSeconds)
    .sort((a, b) => b.seconds - a.seconds)
    .map(({ group, seconds }) => ({
      status: "note",
      check: "consumer lag",
      detail: `group ${JSON.stringify(group)} is ${
        minutes(seconds)
      } behind; its consumers are slow, stuck or stopped`,
      group,
    }));
}

function* oldTransactions({ broker }: FindingSources): PlainSteps<NodeFinding[]> {
  const found = yield* mapSteps([...broker.partitions()], (partition): NodeFinding[] => {
    const { topic, index } = partition;
    const seconds = partition.isLeader ? broker.metrics.oldestTransactionSeconds(partition) : 0;
    if (seconds <= THRESHOLDS.openTransactionSeconds) return [];
    const detail =
      `a transaction has blocked read_committed consumers of ${topic}-${index} for ${minutes(seconds)}; ` +
      'see "sluice transaction --help"';
    return [{ status: "note", check: "transactions", detail, topic }];
  });
  return found.flat();
}

function omittedMetrics(
  { context: { config, metrics }, broker }: FindingSources,
  groups: readonly GroupSample[],
): NodeFinding[] {
  const omitted = {
    "metrics.max.partitions": [...broker.partitions()].length - config.get("metrics.max.partitions"),
    "metrics.max.group.partitions": sum(groups.map(({ partitions }) => partitions.length)) -
      config.get("metrics.max.group.partitions"),
    "metrics.max.client.series": sum(metrics.clients().map(({ leftOut }) => leftOut)),
  };
  return Object.entries(omitted).filter(([, count]) => count > 0).map(([limit, count]) => ({
    status: "note",
    check: "metrics",
    detail: `${limit} is exceeded by ${count}, so some series are left out`,
  }));
}

function minutes(seconds: number): string {
  return `${Math.round(seconds / 60)} minutes`;
}
