/** `sluice cluster recover`. */

import { UsageError } from "../../core/errors.ts";
import { silentLogger } from "../../core/logger.ts";
import { formatAddress } from "../../platform/address.ts";
import { isMajorityLost, readRemains, type Remains, voteAlone } from "../../node/quorum_recovery.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { type CliContext, ExitCode, print } from "../context.ts";
import { CommandError } from "../exit.ts";
import { argument, integer, message, option, optional, string, valueOf } from "../options.ts";
import { shellWord } from "../shell_word.ts";
import { storeFlags } from "../store_access.ts";
import { whileStopped } from "./stopped_node.ts";

function parseIds(text: string): readonly number[] {
  const words = text.split(",");
  if (!words.every((word) => /^\d{1,9}$/.test(word))) {
    throw new UsageError(`"${text}" are no controllers; wanted their numbers, such as 2,3`);
  }
  return words.map(Number);
}

const flags = {
  directory: optional(argument(string({ metavar: "DIR" }), {
    description:
      message`The data directory of a remaining controller, which must be stopped. With --from, the one to make (./sluice-data unless set).`,
  })),
  lost: optional(option("--lost", valueOf("NODES", parseIds), {
    description: message`The controllers that are gone for good. Without it nothing is changed.`,
  })),
  from: optional(option("--from", string({ metavar: "URL" }), {
    description:
      message`Rebuild the cluster from its remote storage alone: s3://BUCKET/PREFIX or file:///FOLDER, as in remote.storage.url.`,
  })),
  cluster: optional(option("--cluster", string({ metavar: "ID" }), {
    description: message`With --from: which cluster, where several use the same storage.`,
  })),
  nodeId: optional(option("--node-id", integer({ metavar: "N", min: 0 }), {
    description:
      message`With --from: the number of the first node (the lowest that the cluster had, unless set).`,
  })),
};

export type RecoverOptions = ValuesOf<typeof flags & typeof storeFlags>;

export const recoverCommand = defineCommand({
  options: flags,
  section: { title: "Remote storage", options: storeFlags },
  description:
    message`Recovers a cluster that has lost most of its controllers for good, from the data directory of a remaining one. Without --lost it only shows what that controller knows. With --lost it makes that controller the only voter; the others join it again. Metadata that only the lost ones had are lost, so this is the last resort. When all data directories are lost, --from makes a new one from the cluster's remote storage, and says what is missing.`,
  examples: [
    ["sluice cluster recover /var/lib/sluice", "What this controller knows, and what to do"],
    ["sluice cluster recover /var/lib/sluice --lost 2,3", "Controllers 2 and 3 do not come back"],
    ["sluice cluster recover /var/lib/sluice --from s3://archive/kafka", "Nothing is left but the bucket"],
  ],
  async run(options, context) {
    const { directory, lost, from, cluster, nodeId, config, set } = options;
    if (from !== undefined) {
      if (lost !== undefined) throw new UsageError("--lost and --from: wanted only one of them");
      return await (await import("./rebuild.ts")).rebuildCluster({ ...options, from }, context);
    }
    if ([cluster, nodeId, config, set[0]].some((one) => one !== undefined)) {
      throw new UsageError("--cluster, --node-id, --config and --set are for --from URL");
    }
    if (directory === undefined) {
      throw new UsageError("wanted the data directory of a controller, or --from URL");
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
    `Controller ${meta.nodeId} of cluster ${meta.clusterId} knows the metadata up to offset ${endOffset} of epoch ` +
      `${endEpoch}.\nThe ${isVoter ? "other voters" : "voters"} are ${ids || "none"}.\n`,
  );
  if (isVoter && others.length === 0) {
    throw new CommandError(`controller ${meta.nodeId} votes alone already: start it`);
  }
  if (lost === undefined) {
    await print(
      context,
      `Run this for every controller that is left, and go on with the one that has the latest epoch, then offset.\n` +
        `What only the lost ones knew is lost: topics, configs and leaders that changed last. To let it decide alone:\n` +
        `  sluice cluster recover ${shellWord(directory)} --lost ${ids}\n`,
    );
    return ExitCode.DONE;
  }
  await checkLost(context, remains, lost);
  await voteAlone(platform, directory, silentLogger);
  await print(
    context,
    `Controller ${meta.nodeId} decides alone from now on. Start it first, then the others that are left.\n` +
      `Never start ${lost.join()} again with the old data.\n`,
  );
  return ExitCode.DONE;
}

/** The lost controllers must be named, must be enough to stop the cluster, and must not answer. */
async function checkLost(
  { platform: { network } }: CliContext,
  remains: Remains,
  lost: readonly number[],
): Promise<void> {
  const { others } = remains;
  const strangers = lost.filter((id) => !others.some((voter) => voter.id === id));
  if (strangers.length > 0) {
    throw new UsageError(
      `--lost: ${strangers.join()} does not vote; wanted some of ${others.map(({ id }) => id).join()}`,
    );
  }
  if (!isMajorityLost(remains, lost)) {
    throw new CommandError(
      `the controllers that are left can still elect a leader: start them, then "sluice cluster quorum remove NODE"`,
    );
  }
  for (const { id, endpoints: [endpoint] } of others) {
    if (!lost.includes(id) || endpoint === undefined) continue;
    const connection = await network.connect(endpoint, { timeoutMs: 2_000 }).catch(() => null);
    if (connection === null) continue;
    connection.close();
    throw new CommandError(`controller ${id} is not lost: somebody listens at ${formatAddress(endpoint)}`);
  }
}
