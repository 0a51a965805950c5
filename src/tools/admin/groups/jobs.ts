/**
 * The operations on single jobs of a share group: list them, cancel one, or run it now. A job is a record with its
 * delivery state in the group. Only Sluice brokers support these requests.
 */

import { askAboutJobs, missingJobSupport } from "../../../client/admin/jobs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { GroupAdmin } from "../../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { comparePlaces, type TopicPartition } from "../../../client/leaders.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { FETCHES, mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { DELIVERED_STATES, JOB_STATES } from "../../../common/protocol/own/share_jobs.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { groupId, partitionIndex, place, topicName } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { planOf, step } from "../plan.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  named,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { mayMissTopics } from "../access/hidden.ts";
import { partitionsOf } from "../topics/partitions.ts";
import { fullJobName, jobName, letterRanges, letterTopicOf, readLetters } from "./letters.ts";

const STATES = [...JOB_STATES, "dead"] as const;
const MAX_KEY_BYTES = 256;

const job = named(
  "Job",
  struct({
    ...place,
    offset: integer(),
    state: oneOf(STATES, {
      description:
        "`blocked` waits for an earlier job with its key, `failed` for its dead letter; `dead` has one.",
    }),
    key: nullable(string({ description: `The first ${MAX_KEY_BYTES} bytes, as UTF-8.` })),
    deliveries: integer(),
    due: nullable(string({ description: "When its delay or backoff ends, in ISO 8601." })),
    member: nullable(string({ description: "The worker that runs it." })),
    reason: nullable(
      string({
        description:
          "The reason for its last failure. For a job that awaits a retry, a leader change clears it.",
      }),
    ),
    deadLetter: optional(
      struct(
        {
          ...place,
          offset: integer(),
          timestamp: integer({ description: "The time of the last failure, in Unix milliseconds." }),
          jobName: string({ description: "Names the job for a redrive, also if its offset was used again." }),
        },
        { description: "The dead-letter record of a dead job." },
      ),
    ),
  }),
);
type Job = Infer<typeof job>;

interface Wanted {
  readonly group: string;
  readonly states: readonly Job["state"][];
  readonly limit: number;
  /** Receives the reasons why the list is incomplete. */
  readonly warnings: string[];
}

export const listJobs = operation({
  name: "listJobs",
  route: "GET /consumer-groups/{group}/jobs",
  tag: "Consumer groups",
  summary: "Lists the waiting, running and failed jobs of a share group",
  description:
    "Dead letters are listed until a redrive has sent them back. Brokers hide the topics that a user may not describe. The user needs READ on the topics, DESCRIBE and DESCRIBE_CONFIGS on the group, and DESCRIBE on the group `GROUP.redrive`.",
  needs: [GroupPermission.DESCRIBE, GroupPermission.DESCRIBE_CONFIGS],
  input: {
    group: groupId,
    state: optional(list(oneOf(STATES), { description: `Only jobs in this state: ${STATES.join(", ")}.` })),
    limit: withDefault(
      integer({ description: "The maximum number of jobs to return.", minimum: 1, maximum: 100_000 }),
      100,
    ),
  },
  output: struct({
    jobs: list(job, {
      description: "Those that were delivered come first, then dead letters, then the others.",
    }),
    hasMore: boolean({ description: "Whether the limit truncated the list." }),
    warnings: list(string(), {
      description: "The partitions whose jobs cannot be listed yet, with the reason.",
    }),
  }),
  waitsFor: "coordinator",
  async run(cluster, { group, state, limit }) {
    const places = await groupPartitions(cluster, group);
    const warnings = await unseenPartitions(cluster, places);
    if (places.length > 0 && await mayMissTopics(cluster)) {
      warnings.push(
        "the list may be incomplete: apart from dead letters, it contains only the topics that this user is authorized to see",
      );
    }
    const wanted = { group, states: state?.length ? state : STATES, limit: limit + 1, warnings };
    const jobs = await jobsOf(cluster, { ...wanted, places });
    return { jobs: jobs.slice(0, limit), hasMore: jobs.length > limit, warnings };
  },
});

export const cancelJob = jobChange("cancel", {
  name: "cancelJob",
  route: "POST /consumer-groups/{group}/jobs/cancel",
  summary: "Cancels a job of a share group that is not running",
  description: "The group never runs it, and it is not dead-lettered. Its record stays in the topic.",
});

export const runJobNow = jobChange("runNow", {
  name: "runJobNow",
  route: "POST /consumer-groups/{group}/jobs/run",
  summary: "Ends the delay or backoff of a job of a share group",
  description:
    "The job is then ready. Workers take the ready jobs of a partition in the order of their offsets.",
});

function jobChange<const Name extends string>(
  action: "cancel" | "runNow",
  texts: { name: Name; route: `POST /${string}`; summary: string; description: string },
) {
  return changeOperation({
    ...texts,
    tag: "Consumer groups",
    needs: [GroupPermission.READ],
    input: {
      group: groupId,
      topic: topicName,
      partition: partitionIndex,
      offset: integer({ description: "The offset of the job.", minimum: 0 }),
    },
    waitsFor: "coordinator",
    async plan(cluster, { group, topic, partition, offset }) {
      const where = { topic, partition };
      const name = jobName({ ...where, offset });
      const isRead = (await groupPartitions(cluster, group)).some((one) => keyOf(one) === keyOf(where));
      const ask = (action: string) =>
        askAboutJobs(cluster, where, { groupId: group, action, offset, states: [] });
      const found = isRead ? (await ask("list")).jobs.find((one) => one.offset === offset) : undefined;
      if (found === undefined) {
        throw new OperationError(
          "missing",
          `group "${group}" has no unfinished job ${name} among the records that it can read so far`,
        );
      }
      const ofRun = found.state === "ready"
        ? {
          details: [`of group ${group}`],
          warning: "it is ready already, and keeps its place in the queue",
          effects: [],
        }
        : { details: [`of group ${group}`, "due now"], effects: effect("jobs-made-due") };
      const change = action === "cancel"
        ? {
          action: "delete",
          details: [`of group ${group}`],
          effects: effect("jobs-cancelled"),
          risk: "data",
        } as const
        : { action: "change", ...ofRun } as const;
      const { topicId } = await cluster.topic(topic);
      const refuse = (code: number, reason: string) =>
        Promise.reject(new BrokerError(`cannot change job ${name}`, code, reason));
      const check = () => {
        if ((action === "cancel" ? ["running"] : ["running", "blocked", "failed"]).includes(found.state)) {
          return refuse(ErrorCode.INVALID_RECORD_STATE, `it is ${found.state}`);
        }
        const isChange = action === "cancel" || found.state !== "ready";
        return isChange && found.limit !== null
          ? refuse(ErrorCode.POLICY_VIOLATION, found.limit)
          : Promise.resolve();
      };
      return planOf({
        ...step({ ...change, details: [...change.details], kind: "job", name }, () => ask(action), check),
        needs: () => [[GroupPermission.READ, group]],
        idInput: topicId,
      });
    },
  });
}

/** The partitions that a share group has begun to read. */
async function groupPartitions(cluster: Cluster, group: string): Promise<TopicPartition[]> {
  const admin = new GroupAdmin(cluster, group);
  const { protocolType, coordinator } = await admin.describe();
  if (protocolType !== SHARE_PROTOCOL) {
    const failure = `cannot find the jobs of group "${group}"`;
    const advice = await missingJobSupport(cluster, coordinator) ?? "its first worker creates it";
    const reason = `there is no share group with this id; ${advice}`;
    throw new BrokerError(failure, ErrorCode.GROUP_ID_NOT_FOUND, reason);
  }
  return (await admin.committed(SHARE_PROTOCOL)).map(({ topic, partition }) => ({ topic, partition })).sort(
    comparePlaces,
  );
}

/** Names the partitions of the group's topics for which the group has no state. */
async function unseenPartitions(cluster: Cluster, places: readonly TopicPartition[]): Promise<string[]> {
  if (places.length === 0) {
    return ["no jobs are listed: no worker of the group has fetched yet, or you may not describe its topics"];
  }
  const seen = new Set(places.map(keyOf));
  const topics = await Promise.all(
    [...new Set(places.map(({ topic }) => topic))].map((topic) => partitionsOf(cluster, topic)),
  );
  const unseen = topics.flat().map(keyOf).filter((name) => !seen.has(name));
  return unseen.length === 0
    ? []
    : [`no worker has seen ${unseen.join(", ")} yet, so the jobs there are not listed`];
}

/**
 * Jobs change their states while they are listed. The first pass finds the delivered ones quickly. The second asks for
 * all states, so that it misses no job. Dead letters are read last, because a job can only end there.
 */
async function jobsOf(
  cluster: Cluster,
  wanted: Wanted & { readonly places: readonly TopicPartition[] },
): Promise<Job[]> {
  const { group, limit, places } = wanted;
  const open = wanted.states.filter((state) => state !== "dead");
  const delivered = open.filter((state) => DELIVERED_STATES.includes(state));
  const found = new Map<string, Job>();
  for (const states of delivered.length < open.length ? [delivered, open] : [delivered]) {
    let left = states.length > 0 && found.size < limit ? limit : 0;
    for (let from = 0; from < places.length && left > 0; from += FETCHES.atOnce) {
      const lists = await mapConcurrently(
        places.slice(from, from + FETCHES.atOnce),
        (where) => openJobs(cluster, where, { ...wanted, states, limit: left }),
      );
      const jobs = lists.flat().slice(0, left);
      for (const one of jobs) found.set(jobName(one), one);
      left -= jobs.length;
    }
  }
  const isDelivered = ({ state }: Job) => DELIVERED_STATES.includes(state);
  const deadLimit = limit - [...found.values()].filter(isDelivered).length;
  const dead = wanted.states.includes("dead") ? await deadJobs(cluster, { ...wanted, limit: deadLimit }) : [];
  for (const letter of dead.filter((one) => found.has(jobName(one)))) {
    // The job was also listed as unfinished. It has either failed since, or runs again after an offset reset.
    const { offset } = letter;
    const question = { groupId: group, action: "list", offset, states: [], maxJobs: 1 };
    const [now] = (await askAboutJobs(cluster, letter, question)).jobs;
    if (now?.offset !== offset || now.state === "failed") found.delete(jobName(letter));
  }
  const jobs = [...found.values()].sort((a, b) => comparePlaces(a, b) || a.offset - b.offset);
  return [...jobs.filter(isDelivered), ...dead, ...jobs.filter((one) => !isDelivered(one))];
}

async function openJobs(
  cluster: Cluster,
  where: TopicPartition,
  { group, states, limit, warnings }: Wanted,
): Promise<Job[]> {
  const jobs: Job[] = [];
  for (let offset = 0; offset >= 0 && jobs.length < limit;) {
    const question = { groupId: group, action: "list", offset, states, maxJobs: limit - jobs.length };
    const response = await askAboutJobs(cluster, where, question);
    for (const { offset, state, key, deliveryCount: deliveries, dueMs, member, reason } of response.jobs) {
      // A header may name a time that no date can express.
      const due = dueMs < 0 ? null : new Date(dueMs).toJSON();
      jobs.push({
        ...where,
        offset,
        state: state as Job["state"],
        key: keyText(key),
        deliveries,
        due,
        member: member || null,
        reason,
      });
    }
    offset = response.nextOffset;
    if (response.hiddenOffsets > 0) {
      warnings.push(
        `the last ${response.hiddenOffsets} offsets of ${keyOf(where)} wait for an open transaction`,
      );
    }
  }
  return jobs;
}

/** Finds the first unfinished job of a partition that does not wait for its delay; null if there is none. */
export async function firstDueJob(
  cluster: Cluster,
  group: string,
  where: TopicPartition,
): Promise<Job | null> {
  const states = JOB_STATES.filter((state) => state !== "delayed");
  const [first] = await openJobs(cluster, where, { group, states, limit: 1, warnings: [] });
  return first ?? null;
}

const MAX_COUNTED_DEAD = 100;

/** Says how many dead jobs a queue has, because its lag leaves them out; null if it has none. */
export async function deadJobsText(cluster: Cluster, group: string): Promise<string | null> {
  const { length } = await deadJobs(cluster, { group, limit: MAX_COUNTED_DEAD + 1 });
  const amount = `${length > MAX_COUNTED_DEAD ? "over " : ""}${
    counted(Math.min(length, MAX_COUNTED_DEAD), "dead job")
  }`;
  return length === 0
    ? null
    : `it has ${amount}; list them with "sluice group jobs", and retry them with "sluice group redrive"`;
}

async function deadJobs(cluster: Cluster, { group, limit }: Pick<Wanted, "group" | "limit">): Promise<Job[]> {
  const topic = limit > 0 ? await letterTopicOf(cluster, group) : "";
  if (topic === "") return [];
  const ranges = await letterRanges(cluster, { group, topic }).catch((error) => {
    if (error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return [];
    throw error;
  });
  const jobs: Job[] = [];
  for (const range of ranges) {
    for await (const { letters } of readLetters(cluster, range, { group, limit: limit - jobs.length })) {
      for (const letter of letters) {
        const { topic, partition, offset, copy, deliveryCount: deliveries, reason, at, timestamp } = letter;
        jobs.push({
          topic,
          partition,
          offset,
          state: "dead",
          key: keyText(copy.key),
          deliveries,
          due: null,
          member: null,
          reason,
          deadLetter: {
            topic: range.topic,
            partition: range.partition,
            offset: at,
            timestamp,
            jobName: fullJobName(letter),
          },
        });
      }
    }
  }
  return jobs;
}

function keyText(key: Uint8Array | null): string | null {
  return key && new TextDecoder().decode(key.subarray(0, MAX_KEY_BYTES));
}
