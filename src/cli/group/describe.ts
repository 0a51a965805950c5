/** `sluice group describe`, and the warnings about incomplete lag that `sluice group list` also prints. */

import { message } from "@optique/core/message";
import { describeGroup } from "../../tools/admin/groups/describe.ts";
import type { OutputOf } from "../../tools/admin/operation.ts";
import { BrokerError } from "../../client/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { lagPrefix } from "../../common/core/lag.ts";
import { visible } from "../../common/core/text/visible.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { type CliContext, complain, print, sayLine, warn } from "../context.ts";
import { mayMissTopics } from "../../tools/admin/access/hidden.ts";
import type { Running } from "../shared/change.ts";
import { printJson, printTable, tableOf } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import { groupNames, shortPartitions } from "../shared/group_names.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { toggle } from "../shared/values/options.ts";
import { inWords } from "../../common/core/text/durations.ts";
import { shortMemberId } from "../../common/core/text/member_ids.ts";
import { eventDetails } from "../../common/core/text/group_events.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../common/core/work/concurrently.ts";

/** The JSON output has all events. */
const MAX_SHOWN_EVENTS = 10;

export const describeCommand = defineCommand({
  options: {
    names: groupNames,
    times: toggle("--times", message`Also show each lag as a time: the age of the oldest unread record.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Shows the committed offset, end, lag and consumer of each partition, the members and recent events of the groups, and the known reasons why a consumer receives no records. In a pipe, one line per partition begins with the name of the group and ends with member, client and host.`,
  examples: [
    ["sluice group describe orders-app", "Show the lag and the members"],
    ["sluice group describe orders-app -o json | jq '.[0].lag'", "Only the total lag"],
    ["sluice group describe orders-app | awk '$6 > 1000'", "Partitions that are far behind"],
  ],
  async run(options, context) {
    const groups: Described[] = [];
    const missing: string[] = [];
    const shown = await withCluster(options, context, async (cluster) => {
      const results = await mapConcurrently(
        new Set(options.names),
        (group) =>
          describeGroup.run(cluster, { group, times: options.times, records: true }).catch((error) => {
            if (error instanceof BrokerError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return error;
            throw error;
          }),
        OWN_CONNECTIONS,
      );
      for (const result of results) {
        if (result instanceof BrokerError) {
          missing.push(result.message.replace(/ \(GROUP_ID_NOT_FOUND\)$/, ""));
        } else groups.push(result);
      }
      return await withHiddenLag(groups, { cluster, context });
    });
    if (context.isJson) await printJson(context, shown);
    else {
      for (const [index, group] of groups.entries()) {
        if (index > 0 && context.process.stdout.isTerminal) await print(context, "\n");
        await printGroup(group, context);
      }
    }
    await warnOfIncompleteLag(
      context,
      groups.filter(({ partitions }) => partitions.some(({ lag }) => lag === null)),
    );
    await warn(context, groups.flatMap((group) => [...problemTexts(group), ...throttleText(group)]));
    for (const { groupId, findings, unsampledTopics } of context.isJson ? [] : groups) {
      for (const { text } of findings) await sayLine(context, `note: group "${groupId}": ${text}`);
      if (unsampledTopics === undefined) continue;
      await sayLine(
        context,
        `note: group "${groupId}": the records of its ${
          counted(unsampledTopics, "topic")
        } with the least lag were not sampled`,
      );
    }
    return await complain(context, ...missing);
  },
});

/** Warns and marks each lag as incomplete if ACLs may hide topics, and so their offsets, from this user. */
export async function withHiddenLag<Group extends Pick<Described, "isLagComplete">>(
  groups: readonly Group[],
  { cluster, context }: Running,
): Promise<readonly Group[]> {
  if (groups.length === 0 || !await mayMissTopics(cluster)) return groups;
  await warn(context, [
    "the lag may be higher than shown: it covers only the topics that this user is authorized to see",
  ]);
  return groups.map((one) => ({ ...one, isLagComplete: false }));
}

/** Says on standard error which total lags leave out partitions. The exit code does not change. */
export async function warnOfIncompleteLag(
  context: CliContext,
  groups: readonly Pick<Described, "groupId" | "isLagComplete">[],
): Promise<void> {
  const [first, ...others] = groups.filter((one) => !one.isLagComplete);
  if (first === undefined) return;
  const more = others.length === 0 ? "" : ` and ${counted(others.length, "other group")}`;
  await complain(
    context,
    `the lag of "${first.groupId}"${more} may be higher than shown, because some partitions are unavailable`,
  );
}

/** A lag for a terminal. It stays a number, which tables align as one, unless it is an upper bound. */
export function shownLag(groupType: string, lag: number | null): string | number | null {
  const prefix = lagPrefix(groupType, lag);
  return prefix === "" ? lag : `${prefix}${lag}`;
}

type Described = OutputOf<typeof describeGroup>;

function problemTexts({ groupId, problems = [] }: Described): string[] {
  return problems.map((problem) => `group "${groupId}": ${problem}`);
}

function throttleText({ groupId, members, throttledMembers }: Described): string[] {
  const held = members.filter(({ memberId }) => throttledMembers.includes(memberId));
  if (held.length === 0) return [];
  const clients = [...new Set(held.map(({ clientId }) => `"${clientId}"`))].join(", ");
  return [`a quota throttles group "${groupId}" (client id ${clients}); see "sluice quota list"`];
}

async function printGroup(group: Described, context: CliContext): Promise<void> {
  const { isTerminal } = context.process.stdout;
  if (isTerminal) await print(context, heading(group, context));
  const clients = new Map(group.members.map((one) => [one.memberId, one]));
  const partitions = group.partitions.map((one) => ({ ...one, member: clients.get(one.memberId ?? "") }));
  const table = tableOf(partitions, {
    GROUP: !isTerminal && (() => group.groupId),
    TOPIC: "topic",
    PARTITION: "partition",
    COMMITTED: "committedOffset",
    END: (one) => one.endOffset ?? "?",
    LAG: ({ lag }) => (isTerminal ? shownLag(group.protocolType, lag) : lag) ?? "?",
    MEMBER: ({ member, memberId }) =>
      !isTerminal ? memberId ?? "" : member === undefined ? "" : shortMemberId(member),
    CLIENT: !isTerminal && (({ member }) => member?.clientId ?? ""),
    HOST: !isTerminal && (({ member }) => member?.host ?? ""),
    "BEHIND BY": partitions.some(({ lagMs }) => lagMs !== undefined) &&
      (({ lagMs = null }) => lagMs === null ? "?" : isTerminal ? inWords(lagMs) : lagMs),
  });
  await printTable(context, table);
  if (!isTerminal) return;
  await printMembers(group, context);
  await printEvents(group, context);
}

function heading(group: Described, { process }: CliContext): string {
  const style = styleFor(process.stdout, process);
  const { groupId, state, protocolType, protocol, coordinator, members, partitions, lag } = group;
  const kind = [protocolType || "no protocol", protocol].filter((part) => part !== "").join(", ");
  const counts = `${counted(members.length, "member")}, ${counted(partitions.length, "partition")}, lag`;
  const isUnknown = group.findings.some(({ kind }) => kind === "no-offsets");
  const shade = lag > 0 || isUnknown ? style.yellow : style.green;
  return `${style.bold(visible(groupId))}  ${state}  ${
    style.dim(`${visible(kind)}, coordinated by broker ${coordinator}`)
  }\n` +
    `${counts} ${shade(isUnknown ? "unknown" : String(shownLag(protocolType, lag)))}\n` +
    (partitions.length > 0 ? "\n" : "");
}

async function printMembers({ members }: Described, context: CliContext): Promise<void> {
  if (members.length === 0) return;
  await print(context, "\n");
  const hasTasks = members.some(({ tasks }) => tasks !== undefined);
  const hasStatic = members.some(({ groupInstanceId }) => groupInstanceId !== null);
  const table = tableOf(members, {
    MEMBER: shortMemberId,
    CLIENT: "clientId",
    HOST: "host",
    INSTANCE: hasStatic && ((one) => one.groupInstanceId ?? ""),
    HEARTBEAT: members.some(({ heartbeatAgeMs }) => heartbeatAgeMs !== undefined) &&
      (({ heartbeatAgeMs }) => heartbeatAgeMs === undefined ? "?" : `${inWords(heartbeatAgeMs)} ago`),
    "ACTIVE TASKS": hasTasks && ((one) => one.tasks?.active.join(" ") ?? ""),
    "STANDBY TASKS": hasTasks && ((one) => one.tasks?.standby.join(" ") ?? ""),
    PARTITIONS: !hasTasks &&
      ((one) =>
        one.assigned === null
          ? "?"
          : shortPartitions(new Map(one.assigned.map(({ topic, partitions }) => [topic, partitions])))),
  });
  await printTable(context, table);
}

async function printEvents({ events = [] }: Described, context: CliContext): Promise<void> {
  if (events.length === 0) return;
  await print(context, "\n");
  const table = tableOf(events.slice(-MAX_SHOWN_EVENTS), {
    WHEN: ({ ageMs }) => `${inWords(ageMs)} ago`,
    EVENT: ({ kind }) => kind,
    DETAILS: eventDetails,
  });
  await printTable(context, table);
}
