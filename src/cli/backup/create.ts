/** `sluice backup create`. */

import { type Created, createPoint, pruneBeside, reportPoint } from "../../features/backup/create.ts";
import { type Part, PARTS } from "../../features/backup/point.ts";
import type { Repository } from "../../features/backup/repository.ts";
import { warn } from "../../tools/access/caller.ts";
import { withCluster } from "../../tools/access/connect.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { type CliContext, complain, ExitCode, print } from "../context.ts";
import { exitCodeOf } from "../exit.ts";
import { withInterrupts } from "../shared/terminal/interrupt.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { durationWithUnit, message, multiple, option, optional, string } from "../shared/values/options.ts";
import { userTopicNamesOf } from "./list.ts";
import {
  clientOptions,
  clusterFlags,
  openRepository,
  repositoryFlags,
  urlArgument,
} from "./repository_flags.ts";

const SHOWN_PARTITIONS = 10;

const flags = {
  url: urlArgument,
  topics: multiple(option("--topic", string({ metavar: "PATTERN" }), {
    description: message`Back up only these topics; * matches any text. May be repeated.`,
  })),
  excluded: multiple(option("--exclude", string({ metavar: "PART|PATTERN" }), {
    description:
      message`Leave out groups, schemas, acls, quotas, users or cluster-configs, or the topics that match a pattern. Write topic:users for a topic with the name of a part. May be repeated.`,
  })),
  everyMs: optional(option("--every", durationWithUnit, {
    description:
      message`Keep running, and add a point at this interval. A failed run is reported and repeated.`,
  })),
  keepMs: optional(option("--keep", durationWithUnit, {
    description:
      message`After a run, remove the points that are older than this, and the records that only they have. A backup with more than 1,000 objects is pruned every six hours.`,
  })),
};

type Options = ValuesOf<typeof flags & typeof repositoryFlags & typeof clusterFlags>;

export const createCommand = defineCommand({
  options: flags,
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: { ...clusterFlags, ...outputFlags },
  description:
    message`Adds a restore point to the backup of a running Sluice or Kafka cluster, and copies only what is new. A point has the records with their offsets, topic and cluster-wide configs, committed offsets, the state of queues, schemas, ACLs, quotas and users. It exits with 1 if a partition cannot be read, or if the cluster has deleted records before any run could copy them.`,
  examples: [
    ["sluice backup create /mnt/backup", "Add one point"],
    ["sluice backup create s3://backups/production --every 1m --keep 30d", "Add a point every minute"],
    ["sluice backup create /mnt/orders --topic 'orders*' --exclude users", "Back up some topics"],
  ],
  async run(options, context) {
    const { everyMs } = options;
    if (everyMs === 0) throw new UsageError("--every: expected a duration above 0, such as 1m");
    const repository = await openRepository(options, context, { connects: true });
    const runOnce = () =>
      withCluster(
        clientOptions(options),
        context,
        (cluster) => addPoint({ cluster, repository }, options, context),
      );
    if (everyMs === undefined) return await runOnce();
    const { clock, timers } = context.platform;
    return await withInterrupts(context, async (interrupts) => {
      for (let isFirst = true; !interrupts.asked; isFirst = false) {
        const dueMs = clock.monotonicMs() + everyMs;
        // A mistake in the command line ends the command, but a later outage does not.
        await (isFirst ? runOnce() : runOnce().catch((error) => exitCodeOf(error, context)));
        await interrupts.unlessInterrupted(timers.sleep(Math.max(0, dueMs - clock.monotonicMs())));
      }
      return ExitCode.DONE;
    });
  },
});

const isPart = (name: string): name is Part => PARTS.some((part) => part === name);

async function addPoint(
  { cluster, repository }: { readonly cluster: Cluster; readonly repository: Repository },
  { topics: patterns, excluded: exclusions, everyMs, keepMs }: Options,
  context: CliContext,
): Promise<number> {
  const excluded = exclusions.filter(isPart);
  const excludedTopics = exclusions.filter((one) => !isPart(one)).map((one) => one.replace(/^topic:/, ""));
  let addedBytes = 0;
  const progress = showProgress(context, () => `${humanBytes(addedBytes)} copied`);
  const onStored = (bytes: number) => void (addedBytes += bytes);
  const warnings: string[] = [];
  const options = {
    patterns,
    excluded,
    excludedTopics,
    keepMs,
    onStored,
    warn: (text: string) => void warnings.push(text),
  };
  const created = await createPoint(cluster, repository, options)
    .finally(progress.stop).finally(() => warn(context, warnings));
  const { point, missed, failures, incomplete, broken, unreadable, undecided } = created;
  await warn(context, [
    ...incomplete.map((topic) => `topic "${topic}" is left out, because its restore is not complete`),
    ...broken.map((partition) =>
      `${partition} was copied anew, because an object of it is missing or corrupt; "sluice backup verify" names the affected points`
    ),
    ...unreadable.map((problem) => `${problem}; this run does not continue that point`),
    ...undecided.map((producer) =>
      `no coordinator has reported on the open transaction of producer ${producer}, so a restore aborts it even if ` +
      'it was committed; allow DESCRIBE on its transactional id, and look for a hanging transaction with "sluice transaction list"'
    ),
  ]);
  if (point.omitted.includes("users") && !excluded.includes("users")) {
    await warn(context, ["the users are left out, because these brokers never reveal their credentials"]);
  }
  await report(cluster, { created, everyMs }, context);
  const { points: removedPoints, problems } = keepMs === undefined || !created.isPruningDue
    ? { points: 0, problems: [] }
    : await pruneBeside(cluster, repository, point.timeMs - keepMs);
  const time = new Date(point.timeMs).toISOString();
  const topics = userTopicNamesOf(point);
  if (context.isJson) await printJson(context, { time, topics, addedBytes, removedPoints, missed, failures });
  else {
    const removed = removedPoints === 0 ? "" : `, ${counted(removedPoints, "old point")} removed`;
    await print(
      context,
      `restore point ${time}: ${counted(topics.length, "topic")}, ${
        humanBytes(addedBytes)
      } copied${removed}\n`,
    );
  }
  return await complain(
    context,
    ...missed.map(({ partition, from, to }) =>
      `the cluster deleted offsets ${from} to ${to - 1} of ${partition} before they could be copied`
    ),
    ...Array.from(
      Map.groupBy(failures, ({ reason }) => reason),
      ([reason, some]) =>
        `the point lacks the new records of ${
          firstOf(some.map(({ partition }) => partition), SHOWN_PARTITIONS)
        }: ${reason}`,
    ),
    ...problems,
  );
}

/** The backup is complete even if its user may not tell the cluster so. */
async function report(
  cluster: Cluster,
  { created, everyMs }: { readonly created: Created; readonly everyMs: number | undefined },
  context: CliContext,
): Promise<void> {
  await reportPoint(cluster, created, everyMs).catch(async (error) => {
    if (!(error instanceof BrokerError)) throw error;
    await warn(context, [`${messageOf(error)}; so the cluster cannot report when backups stop`]);
  });
}
