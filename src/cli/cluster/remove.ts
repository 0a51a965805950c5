/** `sluice cluster remove`. */

import { cordonBroker, readmitNode, removeNode } from "../../client/admin/brokers.ts";
import { describeCluster } from "../../client/admin/cluster.ts";
import { describeQuorum } from "../../client/admin/quorum.ts";
import { listTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags, type ConnectionOptions, withCluster } from "../connect.ts";
import { type CliContext, ExitCode, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { message, toggle } from "../options.ts";
import { counted, outputFlags } from "../output.ts";
import { drain, drainFlags } from "./drain.ts";
import { removeFromQuorum } from "./quorum.ts";

const flags = {
  ...drainFlags,
  yes: toggle("--yes", message`Remove it even if records are lost: those of partitions that only it has.`),
  cancel: toggle("--cancel", message`Admit a removed node again; do nothing else.`),
};

type RemoveOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const removeCommand = defineCommand({
  options: flags,
  sharedOptions: { ...connectionFlags, output: outputFlags.output },
  description:
    message`Removes a node from the cluster for good: moves its replicas to other brokers, and removes it from the voters and brokers. It does not come back when it starts again, only with --join or after --cancel. A node that is down is replaced from the replicas of others. No records are lost without --yes.`,
  examples: [
    ["sluice cluster remove 3", "Broker 3 leaves; stop its process afterwards"],
    ["sluice cluster remove 3 --fewer-replicas", "Shrink a cluster whose partitions are on every broker"],
    ["sluice cluster remove 3 --yes", "It burnt down, and so did what only it had"],
    ["sluice cluster remove 3 --cancel", "Let it in again, with the replicas that it gets from now on"],
  ],
  async run(options, context) {
    const { node } = options;
    return await withCluster(options, context, async (cluster) => {
      await cluster.refresh([]);
      if (!options.cancel) return await takeOut(cluster, options, context);
      mustSucceed(`let node ${node} in again`, await readmitNode(cluster, node));
      return ExitCode.DONE;
    });
  },
});

/** Moves everything away from a node and makes the cluster forget it. Resolves with the exit code. */
export async function takeOut(
  cluster: Cluster,
  options: Pick<RemoveOptions, "node" | "fewerReplicas" | "throttle" | "yes">,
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
      `there is no node ${node}; the cluster has the brokers ${
        brokers.map((one) => one.id).join(", ")
      } and ` +
        `the controllers ${quorum.replicas.filter((one) => one.isVoter).map((one) => one.id).join(", ")}`,
    );
  }
  if (broker !== undefined && brokers.length === 1) {
    throw new CommandError(`broker ${node} is the only one: without it there would be no cluster`);
  }
  if (broker !== undefined) {
    const code = await empty(cluster, options, broker.isFenced, context);
    if (code !== ExitCode.DONE) return code;
  }
  if (isVoter) await removeFromQuorum(cluster, node);
  // Another node may get the number one day.
  if (broker?.isFenced === false) await cordonBroker(cluster, node, false);
  const removed = await removeNode(cluster, node);
  if (removed.errorCode === ErrorCode.INVALID_REPLICA_ASSIGNMENT) {
    throw new CommandError([
      `node ${node} got a replica while it was emptied: ${removed.errorMessage}`,
      "Run the command again.",
    ]);
  }
  // Kafka forgets brokers only, and the answer to a first request that has removed it may have been lost.
  const isGone = removed.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED;
  if (!isGone) mustSucceed(`remove node ${node}`, removed);
  const hint =
    `It does not come back by itself, only after "sluice cluster remove ${node} --cancel" or with --join.`;
  await tell(
    context,
    `node ${node} is no longer in the cluster`,
    broker?.isFenced === true ? hint : `Its process can be stopped. ${hint}`,
  );
  return ExitCode.DONE;
}

/** Moves all replicas away. From a stopped broker, only replicas with copies elsewhere can be restored. */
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

/** Partitions of which no other broker has all that was acknowledged. */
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
    `broker ${node} is down and alone has the records of ${first}${more}: they would be lost`,
    "Start it again and try once more, or give them up with --yes.",
  ];
}
