/**
 * The operations on the stream applications ("programs") that are deployed to a Sluice cluster. A change only writes
 * records to the applications topic; the brokers read that topic, and start or stop the application.
 */

import type { Cluster } from "../../client/cluster.ts";
import { RangeReader } from "../../client/consumer/range_reader.ts";
import { BrokerError } from "../../client/errors.ts";
import { EARLIEST, findOffsets } from "../../client/offsets.ts";
import { textOf } from "../../common/core/bytes/bytes.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import {
  APPLICATION_LOGS_TOPIC,
  APPLICATIONS_TOPIC,
} from "../../common/protocol/records/stream_applications.ts";
import { ClusterPermission, TopicPermission } from "../../common/security/acl/permissions.ts";
import {
  type Application,
  type ApplicationFlags,
  type ApplicationRecord,
  ApplicationsReader,
  deployment,
  pause,
  removal,
  storeApplications,
} from "../../client/stream_applications.ts";
import { changeOperation, type Declaration, operation } from "./operation.ts";
import { effect } from "./effects.ts";
import { OperationError } from "./errors.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "./schema.ts";
import { mustSeeTopics } from "./topics/partitions.ts";
import { type Change } from "./change.ts";
import { needing, type Plan, planOf, type Step, step } from "./plan.ts";
import { topicsAllowing } from "../../client/admin/access/permissions.ts";
import { AclOperation } from "../../common/security/acl/names.ts";

const LOGS = { topic: APPLICATION_LOGS_TOPIC, partition: 0 } as const;
const FETCH_BYTES = 262_144;

const program = string({
  description: "The name of an application.",
  minLength: 1,
  maxLength: 100,
  examples: ["orders"],
});

const applicationState = struct({
  name: string(),
  state: oneOf(["starting", "running", "failing", "paused"]),
  reason: nullable(string({ description: "Why it fails." })),
  deployedBy: nullable(string()),
  deployedAt: string({ format: "date-time" }),
  brokers: list(struct({
    id: integer(),
    state: oneOf(["starting", "running", "failing"]),
    reason: nullable(string()),
    lastError: nullable(string()),
    tasks: list(string()),
  })),
});

/**
 * Combines an application's states on the live brokers (`alive`) into one. The first that applies is used: "paused",
 * "failing" if it fails on any broker, "running" if any broker runs it, and "starting".
 */
export function stateOfApplication(
  program: Application,
  alive: ReadonlySet<number>,
): Infer<typeof applicationState> {
  const brokers = [...program.instances].filter(([id]) => alive.has(id)).sort(([a], [b]) => a - b)
    .map(([id, { version: _, ...status }]) => ({ id, ...status }));
  const failing = brokers.find(({ state }) => state === "failing");
  const { state = "starting" } = failing ?? brokers.find(({ state }) => state === "running") ?? {};
  return {
    name: program.name,
    state: program.isPaused ? "paused" : state,
    reason: program.isPaused ? null : failing?.reason ?? null,
    deployedBy: program.deployedBy,
    deployedAt: new Date(program.deployedMs).toISOString(),
    brokers,
  };
}

/**
 * Returns the deployed applications; null if the applications topic does not exist, or the client may not describe it.
 */
async function deployed(cluster: Cluster): Promise<Application[] | null> {
  await cluster.refresh([APPLICATIONS_TOPIC]);
  return cluster.known(APPLICATIONS_TOPIC) === undefined
    ? null
    : (await new ApplicationsReader(cluster).read()).all;
}

export const listPrograms = operation({
  name: "listPrograms",
  route: "GET /programs",
  tag: "Streams",
  summary: "Lists the deployed applications with their state",
  description: `The user needs READ on the topic \`${APPLICATIONS_TOPIC}\`.`,
  needs: [],
  input: {},
  output: struct({
    isEnabled: boolean({ description: "Whether the brokers have `stream.deploy.enable=true`." }),
    programs: list(applicationState),
  }),
  async run(cluster) {
    const applications = await deployed(cluster);
    if (applications === null) await mustSeeTopics(cluster, [APPLICATIONS_TOPIC]);
    const alive = new Set(cluster.brokers.keys());
    return {
      isEnabled: applications !== null,
      programs: applications?.map((one) => stateOfApplication(one, alive)) ?? [],
    };
  },
});

export const programLogs = operation({
  name: "programLogs",
  route: "GET /programs/{program}/logs",
  tag: "Streams",
  summary: "Reads the output of a deployed application",
  description: `The user needs READ on the topic \`${APPLICATION_LOGS_TOPIC}\`.`,
  needs: [],
  input: {
    program,
    last: withDefault(
      integer({ description: "The number of lines, from the end.", minimum: 0, maximum: 10_000 }),
      100,
    ),
    offset: optional(
      integer({ description: "Only later lines: the `nextOffset` of an earlier response.", minimum: 0 }),
    ),
  },
  output: struct({
    lines: list(
      struct({
        timestamp: integer({ description: "In Unix milliseconds." }),
        broker: string(),
        text: string(),
      }),
    ),
    nextOffset: integer(),
  }),
  async run(cluster, { program, last, offset = 0 }) {
    const [start] = await findOffsets(cluster, [LOGS], { timestamp: EARLIEST });
    const lines = [];
    const reader = new RangeReader(cluster, LOGS, {
      from: Math.max(offset, start!),
      maxBytes: FETCH_BYTES,
      isolation: "read_committed",
    });
    for await (const fetched of reader) {
      for (const { key, value, headers, timestamp } of fetched.records()) {
        if (key === null || value === null || textOf(key) !== program) continue;
        const broker = headers.find((one) => one.key === "broker")?.value ?? new Uint8Array(0);
        lines.push({ timestamp: Number(timestamp), broker: textOf(broker) ?? "", text: textOf(value) ?? "" });
      }
      lines.splice(0, Math.max(0, lines.length - last));
    }
    return { lines, nextOffset: reader.offset };
  },
});

/**
 * Plans the deployment of an application's JavaScript. The output is its new version. This is no operation of REST,
 * because the HTTP port may be open to clients that do not authenticate.
 */
export async function planDeployment(
  cluster: Cluster,
  wanted: Pick<Application, "name" | "text" | "flags"> & { readonly inputs: readonly string[] },
): Promise<Plan<number>> {
  const { name, text, flags } = wanted;
  // A deployment needs only WRITE on the topic, so the user may be unable to see what it replaces.
  const found = await deployed(cluster).then((all) => all?.find((one) => one.name === name), (error) => {
    if (error instanceof BrokerError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return null;
    throw error;
  });
  const details = found === null ? ["replaces an application of this name, if there is one"] : [
    ...found === undefined ? [] : [found.text === text ? "the same code" : "new code"],
    ...changedFlags(found?.flags ?? {}, flags),
    ...found?.isPaused ? ["resume"] : [],
  ];
  const { topics } = await cluster.refresh(wanted.inputs);
  const absent = topics.filter(({ errorCode }) =>
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  );
  let version = -1;
  const change: Change = {
    action: found === undefined ? "create" : "change",
    kind: "program",
    name,
    details,
    ...absent.length > 0 &&
      {
        warning: `it cannot run until it can read ${
          absent.map(({ name }) => `topic "${name}"`).join(", ")
        }: missing, or hidden from this user`,
      },
  };
  const run = async () => version = await storeApplications(cluster, deployment(name, text, flags));
  const storing = { ...step(change, run), idInput: [text, flags] };
  return { steps: [needing([TopicPermission.WRITE, APPLICATIONS_TOPIC], storing)], output: () => version };
}

/**
 * The steps that pause the applications of a user who is being deleted, so that a new user of that name does not
 * inherit them. Returns null if the client may not read the applications.
 */
export async function pauseStepsOf(cluster: Cluster, user: string): Promise<Step[] | null> {
  if ((await topicsAllowing(cluster, [APPLICATIONS_TOPIC], AclOperation.READ)).size === 0) return null;
  const owned = (await deployed(cluster) ?? []).filter((one) =>
    one.deployedBy === `User:${user}` && !one.isPaused
  );
  return owned.map(({ name }) => {
    const change: Change = {
      action: "change",
      kind: "program",
      name,
      details: [`pause, because it runs as ${user}`],
      effects: effect("application-paused"),
    };
    const pausing = step(change, () => storeApplications(cluster, [pause(name, true)]));
    return { ...needing([TopicPermission.WRITE, APPLICATIONS_TOPIC], pausing), isIndependent: true };
  });
}

/** Names the flags that differ. The values of `--set` stay out, because they may be secrets. */
function changedFlags(before: ApplicationFlags, after: ApplicationFlags): string[] {
  const shown = (value: string | undefined) => value === undefined ? "default" : value || "on";
  return Object.keys({ ...before, ...after }).filter((flag) => before[flag] !== after[flag]).map((flag) =>
    flag.startsWith("set=")
      ? `${flag.slice("set=".length)}: ${after[flag] === undefined ? "default" : "set"}`
      : `${flag}: ${shown(before[flag])} -> ${shown(after[flag])}`
  );
}

function applicationChange(
  declaration: Pick<Declaration<never, void>, "name" | "route" | "summary">,
  changeOf: (program: Application) => Pick<Change, "action" | "details" | "effects">,
  recordsFor: (program: Application) => readonly ApplicationRecord[],
) {
  return changeOperation({
    ...declaration,
    tag: "Streams",
    description: `The user also needs WRITE on the topic \`${APPLICATIONS_TOPIC}\`.`,
    needs: [ClusterPermission.ALTER],
    input: { program },
    async plan(cluster, { program }) {
      await mustSeeTopics(cluster, [APPLICATIONS_TOPIC]);
      const found = (await deployed(cluster))?.find(({ name }) => name === program);
      if (found === undefined) {
        throw new OperationError(
          "missing",
          `application "${program}" is not deployed; run "sluice stream list" to see the deployed applications`,
        );
      }
      const store = () => storeApplications(cluster, recordsFor(found));
      return planOf(
        needing(
          [TopicPermission.WRITE, APPLICATIONS_TOPIC],
          step({ ...changeOf(found), kind: "program", name: program }, store),
        ),
      );
    },
  });
}

export const pauseProgram = applicationChange(
  {
    name: "pauseProgram",
    route: "POST /programs/{program}/pause",
    summary: "Stops an application until it is resumed",
  },
  ({ isPaused }) => ({
    action: "change",
    details: ["pause"],
    effects: isPaused ? [] : effect("application-paused"),
  }),
  ({ name }) => [pause(name, true)],
);

export const resumeProgram = applicationChange(
  {
    name: "resumeProgram",
    route: "POST /programs/{program}/resume",
    summary: "Runs a paused application again",
  },
  ({ isPaused }) => ({
    action: "change",
    details: ["resume"],
    effects: isPaused ? effect("application-resumed") : [],
  }),
  ({ name }) => [pause(name, false)],
);

export const removeProgram = applicationChange(
  {
    name: "removeProgram",
    route: "DELETE /programs/{program}",
    summary: "Stops an application and removes it",
  },
  () => ({ action: "delete", details: [] }),
  removal,
);
