/**
 * Plays every transcript of this folder for the replica on node 1. A line that begins with "> " is a command, and the
 * next line shows the role and the effects. `deno test -A tests/transcripts/role -- --record` records them anew.
 *
 * Commands: assign LEADER EPOCH ISR [REPLICAS]; unclean LEADER EPOCH; last-known IDS; eligible IDS;
 * log proven|unproven|short; time MS; cut; pause; truncated; took-over; checked [IDS]; ahead ID; asks EPOCH; handed-over; close.
 */

import { FIRST_ROLE, type Role, type RoleEvent, stepRole } from "../../../src/engine/broker/replica/role.ts";
import { nodeId } from "../../../src/common/core/ids.ts";
import type { PartitionImage } from "../../../src/common/metadata/image.ts";
import { stateOf } from "../../harness/replica.ts";
import { testTranscripts } from "../transcript_files.ts";

const idsOf = (text = "") => text.split(",").filter((one) => one !== "").map((one) => nodeId(Number(one)));

const plainEvents: Readonly<Record<string, RoleEvent>> = {
  "cut": { type: "truncate", isPaused: false },
  "pause": { type: "truncate", isPaused: true },
  "truncated": { type: "truncated" },
  "took-over": { type: "tookOver" },
  "handed-over": { type: "handoverEnded" },
  "close": { type: "close" },
};

function textOf(role: Role): string {
  if (role.name === "truncating") return `truncating, then ${textOf(role.next)}`;
  if (role.name !== "checking-end") return role.name;
  const { predecessor, isEndUnverified, ahead } = role;
  const reasons = [
    predecessor && `after ${predecessor.id}`,
    isEndUnverified && "in doubt",
    ...ahead.map(({ id }) => `behind ${id}`),
  ];
  return [role.name, ...reasons.filter(Boolean)].join(", ");
}

function newReplica(): (command: string) => string[] {
  let role: Role = FIRST_ROLE;
  let state: PartitionImage | null = null;
  let [log, nowMs] = ["proven", 0];
  const eventOf = ([verb = "", first, second, isr, replicas = "1,2,3"]: string[]): RoleEvent => {
    if (verb === "checked") return { type: "endChecked", compared: idsOf(first) };
    if (verb === "ahead") return { type: "followerAhead", id: nodeId(Number(first)) };
    if (verb === "asks") return { type: "successorAsks", leaderEpoch: Number(first) };
    if (verb in plainEvents) return plainEvents[verb]!;
    if (verb !== "assign" && verb !== "unclean") throw new Error(`unknown command "${verb}"`);
    const before = state;
    state = stateOf({
      leader: Number(first),
      leaderEpoch: Number(second),
      isr: idsOf(isr ?? first),
      replicas: idsOf(replicas),
      leaderRecoveryState: verb === "unclean" ? 1 : 0,
    });
    return { type: "assigned", before };
  };
  return (command) => {
    const words = command.split(" ");
    if (words[0] === "log") return (log = words[1]!, []);
    if (words[0] === "last-known") return (state = { ...state!, lastKnownElr: idsOf(words[1]) }, []);
    if (words[0] === "eligible") return (state = { ...state!, elr: idsOf(words[1]) }, []);
    if (words[0] === "time") return (nowMs += Number(words[1]), []);
    const event = eventOf(words);
    const facts = { localId: nodeId(1), isEndProven: log === "proven", isShort: log === "short", nowMs };
    const step = stepRole(role, event, { ...facts, state: state! });
    role = step.role;
    return [[textOf(role), ...step.effects].join("; ")];
  };
}

testTranscripts("role", new URL("./", import.meta.url), newReplica);
