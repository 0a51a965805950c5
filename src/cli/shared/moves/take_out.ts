/** Removes a node from the cluster. */

import { cordonBroker, removeNode } from "../../../client/admin/brokers.ts";
import { describeCluster } from "../../../client/admin/cluster.ts";
import {
  describeQuorum,
  type QuorumDescription,
  type QuorumReplica,
  removeVoter,
} from "../../../client/admin/quorum.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { ValuesOf } from "../../command.ts";
import { type CliContext, ExitCode, tell } from "../../context.ts";
import { CommandError } from "../../exit.ts";
import { counted } from "../terminal/output.ts";
import { drain, drainFlags } from "./drain.ts";

/**
 * Moves all replicas off a node, removes the node from the quorum's voters, and unregisters it. Resolves with the exit
 * code.
 */
export async function takeOut(
  cluster: Cluster,
  options: ValuesOf<typeof drainFlags> & { readonly yes: boolean },
  context: CliContext,
): Promise<number> {
  const { node } = options;
  const [{ brokers }, quorum] = await Promise.all([
    describeCluster(cluster, { fenced: true }),
    describeQuorum(cluster),
  ]);
  const broker = brokers.find((one) => one.id === node);
  const isVoter = quorum.replicas.some((one) => one.isVoter && one.id === node);
  if (broker === undefined && !isVoter) {
    throw new CommandError(
      `unknown node ${node}; the cluster has the brokers ${brokers.map((one) => one.id).join(", ")} and ` +
        `the controllers ${quorum.replicas.filter((one) => one.isVoter).map((one) => one.id).join(", ")}`,
    );
  }
  if (broker !== undefined && brokers.length === 1) {
    throw new CommandError(`cannot remove broker ${node}: it is the only broker`);
  }
  if (broker !== undefined) {
    const code = await empty(cluster, options, broker.isFenced, context);
    if (code !== ExitCode.DONE) return code;
  }
  if (isVoter) await removeFromQuorum(cluster, node);
  // Uncordons the broker. Otherwise a new node that reuses this id would be cordoned too.
  if (broker?.isFenced === false) await cordonBroker(cluster, node, false);
  const removed = await removeNode(cluster, node);
  if (removed.errorCode === ErrorCode.INVALID_REPLICA_ASSIGNMENT) {
    throw new CommandError([
      `node ${node} was assigned a new replica during the drain: ${removed.errorMessage}`,
      "Run the command again.",
    ]);
  }
  // BROKER_ID_NOT_REGISTERED counts as success. Kafka returns it for a controller-only node. It also occurs on a retry,
  // if the first request removed the node but its response was lost.
  const isGone = removed.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED;
  if (!isGone) mustSucceed(`cannot remove node ${node}`, removed);
  const hint = `It can rejoin only after "sluice cluster remove ${node} --cancel" or with --join.`;
  await tell(
    context,
    `node ${node} is no longer in the cluster`,
    broker?.isFenced === true ? hint : `Its process can be stopped. ${hint}`,
  );
  return ExitCode.DONE;
}

/**
 * Moves all replicas off the broker.
 *
 * If the broker is down, a partition is lost unless another broker has an in-sync replica of it. The user must accept
 * such a loss with --yes.
 */
async function empty(
  cluster: Cluster,
  options: Parameters<typeof takeOut>[1],
  isDown: boolean,
  context: CliContext,
): Promise<number> {
  const { node } = options;
  const lost = isDown ? await onlyOn(cluster, node) : [];
  if (lost.length > 0 && !options.yes) throw new CommandError(lossText(node, lost));
  return await drain(cluster, { ...options, isDown, givenUp: new Set(lost) }, context);
}

/** Returns the partitions of `node` that have no in-sync replica on another broker. */
async function onlyOn(cluster: Cluster, node: number): Promise<string[]> {
  const topics = await listTopics(cluster);
  return topics.flatMap(({ name, partitions }) =>
    partitions.filter(({ replicas, isr }) => replicas.includes(node) && isr.every((id) => id === node))
      .map((one) => `${name}-${one.index}`)
  );
}

function lossText(node: number, lost: readonly string[]): string[] {
  const [first, ...others] = lost;
  const more = others.length === 0 ? "" : ` and ${counted(others.length, "other partition")}`;
  return [
    `broker ${node} is down and has the only copy of ${first}${more}: the records would be lost`,
    "Start the broker and try again, or accept the loss with --yes.",
  ];
}

/** Removes a node from the voters. Throws when the node is not a voter, or is the last voter. */
export async function removeFromQuorum(cluster: Cluster, node: number): Promise<void> {
  const quorum = await describeQuorum(cluster);
  const voters = quorum.replicas.filter((one) => one.isVoter);
  const replica = voters.find((one) => one.id === node);
  if (replica === undefined) {
    throw new CommandError(
      `node ${node} is not a voter; the voters are ${idsOf(quorum, (one) => one.isVoter)}`,
    );
  }
  if (voters.length === 1) {
    throw new CommandError(`cannot remove node ${node}: it is the only voter`);
  }
  await removeVoter(cluster, replica);
}

export function idsOf({ replicas }: QuorumDescription, filter: (replica: QuorumReplica) => boolean): string {
  return replicas.filter(filter).map((one) => one.id).join(", ") || "none";
}
