/**
 * Prints the state of a cluster. A terminal gets tables. A pipe gets lines, and each line begins with its type, such as
 * "broker".
 */

import type { ClusterStatus, Reassignment } from "../../../tools/admin/cluster/status.ts";
import { counted, humanBytes } from "../../../common/core/text/amounts.ts";
import { type CliContext, print } from "../../context.ts";
import { type Cell, printTable, sizeCell, tableOf } from "../terminal/output.ts";
import { type Style, styleFor } from "../terminal/style.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";

export async function printOverview(overview: ClusterStatus, context: CliContext): Promise<void> {
  const { stdout } = context.process;
  if (!stdout.isTerminal) {
    await printTable(context, { heads: [], rows: tabbedRows(overview) });
    return;
  }
  const style = styleFor(stdout, context.process);
  await print(context, heading(overview, style));
  await printControllers(overview, context, style);
  for (const problem of problemsOf(overview)) await print(context, `${style.red(problem)}\n`);
  await print(context, "\n");
  await printBrokers(overview.brokers, context, style);
  for (const { id } of removedNodes(overview)) {
    await print(
      context,
      `${style.yellow(`node ${id} is running, but was removed from the cluster`)}: ${returnHint(id)}\n`,
    );
  }
  await print(context, `\n${totalsInWords(overview.totals, style)}\n`);
  await printMoves(overview.reassignments, context, style);
}

const NO_CONTROLLER = "no controller responds: changes are not possible, and this output may be out of date";

/** Lists problems as text: controllers or brokers that do not respond, and offline directories. */
function problemsOf({ hasController, brokers }: ClusterStatus): string[] {
  return [
    ...hasController ? [] : [NO_CONTROLLER],
    ...brokers.filter((one) => one.state !== "fenced" && one.sizeBytes === null)
      .map(({ id }) => `broker ${id} does not respond`),
    ...brokers.flatMap(({ id, lostDirectories }) =>
      lostDirectories.map((path) => `broker ${id} has an offline directory ${path}`)
    ),
  ];
}

/** Returns the nodes that an operator has removed from the cluster, but that have been started again. */
function removedNodes({ quorum }: ClusterStatus) {
  return quorum?.replicas.filter((one) => one.isRemoved) ?? [];
}

function returnHint(id: number): string {
  return `stop it, or admit it again with "sluice cluster remove ${id} --cancel"`;
}

function heading({ clusterId, brokers, quorum }: ClusterStatus, style: Style): string {
  const voters = quorum?.replicas.filter((one) => one.isVoter).length;
  const machines = new Set(brokers.map(({ machine }) => machine)).size;
  const where = machines > 1 && machines < brokers.length ? ` on ${counted(machines, "machine")}` : "";
  const counts = [
    counted(brokers.length, "broker") + where,
    voters === undefined ? "" : counted(voters, "controller"),
  ];
  return `${style.bold(clusterId)}  ${counts.filter((part) => part !== "").join(", ")}\n\n`;
}

/** The role of a controller in the quorum. */
export function roleOf(
  replica: { readonly id: number; readonly isVoter: boolean },
  leaderId: number,
): string {
  return replica.id === leaderId ? "leader" : replica.isVoter ? "voter" : "observer";
}

async function printControllers(
  { quorum }: ClusterStatus,
  context: CliContext,
  style: Style,
): Promise<void> {
  if (quorum === null) return;
  const { leaderId, leaderEpoch, replicas } = quorum;
  const table = tableOf(replicas.filter((one) => one.isVoter), {
    CONTROLLER: "id",
    ADDRESS: (one) => one.endpoint === null ? "" : formatAddress(one.endpoint),
    ROLE: (one) => one.id === leaderId ? { text: "leader", style: style.green } : roleOf(one, leaderId),
    EPOCH: () => leaderEpoch,
    LAG: "lag",
  });
  await printTable(context, table);
}

async function printBrokers(
  brokers: ClusterStatus["brokers"],
  context: CliContext,
  style: Style,
): Promise<void> {
  const shades = { alive: style.green, fenced: style.red, draining: style.yellow, drained: style.yellow };
  const hasRacks = brokers.some((one) => one.rack !== null);
  const table = tableOf(brokers, {
    BROKER: "id",
    ADDRESS: formatAddress,
    RACK: hasRacks && ((one) => one.rack ?? ""),
    STATE: (one) => ({ text: one.state, style: shades[one.state] }),
    LEADERS: "leaders",
    REPLICAS: "replicas",
    SIZE: (one) => sizeCell(one.sizeBytes, context),
    BUILD: (one) => one.build ?? "unknown",
  });
  await printTable(context, table);
}

function totalsInWords(totals: ClusterStatus["totals"], style: Style): string {
  const problem = (count: number, what: string, shade: (text: string) => string) => {
    const text = `${count} ${what}`;
    return count === 0 ? style.dim(text) : shade(text);
  };
  const { topics, partitions, replicas } = totals;
  return `${counted(topics, "topic")}, ${counted(partitions, "partition")}, ${
    counted(replicas, "replica")
  }\n` + [
    problem(totals.underReplicated, "under-replicated", style.yellow),
    problem(totals.underMinIsr, "under min.insync.replicas", style.red),
    problem(totals.offline, "offline", style.red),
    problem(totals.reassigning, "moving", style.yellow),
  ].join(", ");
}

async function printMoves(
  moves: readonly Reassignment[] | null,
  context: CliContext,
  style: Style,
): Promise<void> {
  if (moves === null || moves.length === 0) return;
  await print(context, "\n");
  const table = tableOf(moves, {
    TOPIC: "topic",
    PARTITION: "partition",
    REPLICAS: (one) => one.replicas.join(","),
    ADDING: (one) => ({ text: one.adding.join(","), style: style.green }),
    REMOVING: (one) => ({ text: one.removing.join(","), style: style.yellow }),
    MOVED: moved,
  });
  await printTable(context, table);
}

/** The total size that all incoming replicas will have when they are complete; null when unknown. */
export function targetBytes({ leaderBytes, adding }: Reassignment): number | null {
  return leaderBytes === null ? null : leaderBytes * adding.length;
}

function moved(move: Reassignment): string {
  const target = targetBytes(move);
  if (target === null || move.movedBytes === null) return "?";
  return `${humanBytes(move.movedBytes)} of ${humanBytes(target)}`;
}

function tabbedRows(overview: ClusterStatus): Cell[][] {
  const { clusterId, quorum, brokers, totals, reassignments } = overview;
  return [
    ["cluster", clusterId],
    ...(quorum?.replicas ?? []).filter((one) => one.isVoter).map((one): Cell[] => [
      "controller",
      one.id,
      one.endpoint === null ? "" : formatAddress(one.endpoint),
      roleOf(one, quorum!.leaderId),
      quorum!.leaderEpoch,
      one.lag ?? "-",
    ]),
    ...brokers.map((one): Cell[] => [
      "broker",
      one.id,
      formatAddress(one),
      one.rack ?? "",
      one.state,
      one.leaders,
      one.replicas,
      one.sizeBytes ?? "?",
    ]),
    ...problemsOf(overview).map((problem): Cell[] => ["problem", problem]),
    ...removedNodes(overview).map(({ id }): Cell[] => ["removed", id, returnHint(id)]),
    ...Object.entries(totals).map(([name, value]): Cell[] => ["total", name, value]),
    ...(reassignments ?? []).map((one): Cell[] => [
      "move",
      one.topic,
      one.partition,
      one.replicas.join(","),
      one.adding.join(","),
      one.removing.join(","),
      one.movedBytes ?? "?",
      targetBytes(one) ?? "?",
    ]),
    ...brokers.map(({ id, build }): Cell[] => ["build", id, build ?? "unknown"]),
  ];
}
