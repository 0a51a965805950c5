/**
 * `sluice cluster recover`: shows the quorum state in the data directory of a stopped controller, and with --lost makes
 * that controller the only voter. With --from, rebuild.ts creates a data directory from tiered storage instead.
 */

import { CommandError } from "../../../common/core/command_error.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { silentLogger } from "../../../common/core/logger.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import {
  isMajorityLost,
  type LostBrokers,
  readRemains,
  type Remains,
  voteAlone,
} from "../../../engine/data_dir/quorum_recovery.ts";
import { readStoppedImage } from "../../../engine/data_dir/stopped_metadata.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import { defineCommand, type ValuesOf } from "../../command.ts";
import { type CliContext, ExitCode, print } from "../../context.ts";
import {
  argument,
  integer,
  message,
  option,
  optional,
  string,
  valueOf,
} from "../../shared/values/options.ts";
import { shellWord } from "../../../common/core/text/shell_word.ts";
import { storeFlags } from "../../shared/connection/store_access.ts";
import { whileStopped } from "./stopped_node.ts";

function parseIds(text: string): readonly number[] {
  const words = text.split(",");
  if (!words.every((word) => /^\d{1,9}$/.test(word))) {
    throw new UsageError(`invalid node list "${text}"; expected node ids, such as 2,3`);
  }
  return words.map(Number);
}

const flags = {
  directory: optional(argument(string({ metavar: "DIR" }), {
    description:
      message`The data directory of a remaining controller, which must be stopped. With --from, the directory to create (default: ./sluice-data).`,
  })),
  lost: optional(option("--lost", valueOf("NODES", parseIds), {
    description:
      message`The nodes that are permanently lost, controllers and brokers. Without this option nothing is changed.`,
  })),
  from: optional(option("--from", string({ metavar: "URL" }), {
    description:
      message`Rebuild the cluster from its tiered storage alone: s3://BUCKET/PREFIX or file:///DIRECTORY, as in remote.storage.url.`,
  })),
  cluster: optional(option("--cluster", string({ metavar: "ID" }), {
    description: message`With --from: the cluster id, if several clusters use the same storage.`,
  })),
  nodeId: optional(option("--node-id", integer({ metavar: "N", min: 0 }), {
    description:
      message`With --from: the id of the first node (default: the lowest id that the cluster had).`,
  })),
};

export type RecoverOptions = ValuesOf<typeof flags & typeof storeFlags>;

export const recoverCommand = defineCommand({
  options: flags,
  section: { title: "Tiered storage", options: storeFlags },
  description:
    message`Recovers a cluster that has permanently lost most of its controllers, from the data directory of a remaining one. Without --lost it only shows the state of that controller. With --lost it makes that controller the only voter, and drops the replicas of the lost nodes; new nodes then take their place. It exits with 1 if partitions stay offline, and says what to do about them. Metadata that only the lost controllers had is lost, so use this as a last resort. If all data directories are lost, --from creates a new one from the cluster's tiered storage and reports what is missing.`,
  examples: [
    ["sluice cluster recover /var/lib/sluice", "Show the state of this controller and the next steps"],
    ["sluice cluster recover /var/lib/sluice --lost 2,3", "Recover without controllers 2 and 3"],
    ["sluice cluster recover /var/lib/sluice --from s3://archive/kafka", "Rebuild from the bucket alone"],
  ],
  async run(options, context) {
    const { directory, lost, from, cluster, nodeId, config, set } = options;
    if (from !== undefined) {
      if (lost !== undefined) throw new UsageError("--lost and --from cannot be used together");
      return await (await import("./rebuild.ts")).rebuildCluster({ ...options, from }, context);
    }
    if ([cluster, nodeId, config, set[0]].some((one) => one !== undefined)) {
      throw new UsageError("--cluster, --node-id, --config and --set require --from URL");
    }
    if (directory === undefined) {
      throw new UsageError("missing argument; pass the data directory of a controller, or --from URL");
    }
    return await whileStopped(context, [directory], () => showOrRecover({ directory, lost }, context));
  },
});

async function showOrRecover(
  { directory, lost }: { readonly directory: string; readonly lost: readonly number[] | undefined },
  context: CliContext,
): Promise<number> {
  const { platform } = context;
  const remains = await readRemains(platform, directory, silentLogger);
  const { meta, isVoter, others, endOffset, endEpoch } = remains;
  const ids = others.map(({ id }) => id).join();
  await print(
    context,
    `Controller ${meta.nodeId} of cluster ${meta.clusterId} has metadata up to offset ${endOffset} of ` +
      `epoch ${endEpoch}.\n` +
      `The ${isVoter ? "other voters" : "voters"} are ${ids || "none"}.\n`,
  );
  if (isVoter && others.length === 0) {
    throw new CommandError(
      `nothing to recover: controller ${meta.nodeId} is already the only voter; start it normally`,
    );
  }
  if (lost === undefined) {
    await print(
      context,
      "Run this on every remaining controller, and continue with the one that has the highest epoch, then " +
        "the highest offset.\n" +
        "Changes that only the lost controllers had are lost: the latest topics, configs and leaders. To " +
        "make this controller the only voter:\n" +
        `  sluice cluster recover ${shellWord(directory)} --lost ${ids}\n`,
    );
    return ExitCode.DONE;
  }
  await checkLost(context, { remains, image: await readStoppedImage(platform, [directory]) }, lost);
  const brokers = await voteAlone(platform, directory, { lost, logger: silentLogger });
  await print(
    context,
    `Controller ${meta.nodeId} is now the only voter. Start it first, with the role controller among its ` +
      "roles, then the other remaining nodes.\n" +
      `Never start ${lost.join()} again with the old data. Start new nodes with empty directories instead; they ` +
      "become voters.\n" +
      (brokers.shrunk === 0
        ? ""
        : `Until then, the cluster serves ${counted(brokers.shrunk, "partition")} with fewer replicas.\n`),
  );
  mustBeOnline(brokers);
  return ExitCode.DONE;
}

/** Throws if partitions stay offline, and names the commands that end that. */
function mustBeOnline({ behind, gone, kept }: LostBrokers): void {
  const named = (names: readonly string[]) =>
    names.length === 1 ? names[0] : `${names[0]} and ${counted(names.length - 1, "other partition")}`;
  const steps = [
    ...behind.length === 0 ? [] : [
      `the remaining replicas of ${
        named(behind)
      } may lack records; to accept that, run "sluice cluster elect ` +
      '--unclean --all"',
    ],
    ...gone.length === 0 ? [] : [
      `no replica of ${named(gone)} remains; to continue without the records, start new nodes with the ids ` +
      `${kept.join(", ")} and run "sluice cluster elect --unclean --all", or delete the topics`,
    ],
  ];
  if (steps.length === 0) return;
  throw new CommandError(`the quorum is recovered, but some partitions stay offline: ${steps.join("; ")}`);
}

/**
 * Validates --lost. Each listed node must be a voter or a broker, and must be unreachable. The remaining voters must be
 * fewer than a majority of the quorum.
 */
async function checkLost(
  { platform: { network } }: CliContext,
  { remains, image }: { readonly remains: Remains; readonly image: MetadataImage },
  lost: readonly number[],
): Promise<void> {
  const { others, meta } = remains;
  const nodes = [...others, ...image.brokers.values()].filter(({ id }) => id !== meta.nodeId);
  const unknownIds = lost.filter((id) => !nodes.some((node) => node.id === id));
  if (unknownIds.length > 0) {
    throw new UsageError(
      `--lost: node ${unknownIds.join()} is not one of the other voters or brokers; the other voters are ` +
        `${others.map(({ id }) => id).join()}`,
    );
  }
  if (!isMajorityLost(remains, lost)) {
    throw new CommandError(
      'the remaining controllers can still elect a leader: start them, then run "sluice cluster quorum ' +
        'remove NODE"',
    );
  }
  for (const { id, endpoints: [endpoint] } of nodes) {
    if (!lost.includes(id) || endpoint === undefined) continue;
    const connection = await network.connect(endpoint, { timeoutMs: 2_000 }).catch(() => null);
    if (connection === null) continue;
    connection.close();
    throw new CommandError(
      `node ${id} seems to be running: a process is listening at ${formatAddress(endpoint)}`,
    );
  }
}
