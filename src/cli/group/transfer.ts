/** `sluice group export`, `import` and `clone`: the commands that copy the committed offsets of groups. */

import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { DEAD, GroupAdmin } from "../../client/group/group_admin.ts";
import type { OffsetToCommit } from "../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { longOf, printExact } from "../../core/text/exact_json.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { print, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { fileFlag, readImport } from "../shared/terminal/input.ts";
import { argument, message, option, string, toggle } from "../shared/values/options.ts";
import { groupNames } from "../shared/group_names.ts";

export const exportCommand = defineCommand({
  options: { names: groupNames },
  sharedOptions: connectionFlags,
  description:
    message`Prints the committed offsets of groups, one partition per line, in the format that import reads. Of a share group it prints the start offsets, so the finished records after them are delivered again.`,
  examples: [
    ["sluice group export billing > billing.jsonl", "Save the offsets of a group"],
    [
      "sluice group export billing | sluice group import -b other:9092",
      "Copy the offsets to another cluster",
    ],
  ],
  async run(options, context) {
    await withCluster(options, context, async (cluster) => {
      for (const group of options.names) {
        const { committed, protocolType } = await offsetsOf(cluster, group);
        const type = protocolType === SHARE_PROTOCOL && { type: protocolType };
        const lines = committed.map(({ topic, partition, offset, metadata }) =>
          printExact({ group, topic, partition, offset, metadata, ...type }) + "\n"
        );
        await print(context, lines.join(""));
      }
    });
  },
});

interface Position extends OffsetToCommit {
  readonly group: string;
  readonly type: typeof SHARE_PROTOCOL | undefined;
}

export const importCommand = defineCommand({
  options: {
    file: fileFlag,
    dryRun: toggle("--dry-run", message`Only check the input.`),
  },
  sharedOptions: connectionFlags,
  description:
    message`Sets the committed offsets of groups from the output of export. The groups must have no members.`,
  examples: [["sluice group import < billing.jsonl", "Restore the saved offsets of a group"]],
  async run(options, context) {
    const positions = await readImport(options.file, context, {
      what: "position",
      fields: "group, topic, partition and offset",
      parse: parsePosition,
    });
    if (!options.dryRun) {
      await withCluster(options, context, async (cluster) => {
        for (const [group, offsets] of Map.groupBy(positions, (one) => one.group)) {
          await commit(cluster, group, { committed: offsets, protocolType: offsets[0]!.type });
        }
      });
    }
    await tell(context, `${positions.length} positions`);
  },
});

export const cloneCommand = defineCommand({
  options: {
    name: argument(string({ metavar: "GROUP" })),
    to: option("--to", string({ metavar: "NAME" }), { description: message`The name of the new group.` }),
  },
  sharedOptions: connectionFlags,
  description: message`Creates a group with the committed offsets of another.`,
  examples: [["sluice group clone billing --to billing-test", "A new group that continues where billing is"]],
  async run(options, context) {
    await withCluster(options, context, async (cluster) => {
      const offsets = await offsetsOf(cluster, options.name);
      if (offsets.committed.length === 0) {
        throw new CommandError(`group "${options.name}" has no committed offsets`);
      }
      if ((await new GroupAdmin(cluster, options.to).committed(offsets.protocolType)).length > 0) {
        throw new CommandError(`group "${options.to}" already has offsets; delete it first`);
      }
      await commit(cluster, options.to, offsets);
    });
    await tell(context, `created group ${options.to}`);
  },
});

async function offsetsOf(cluster: Cluster, group: string) {
  const admin = new GroupAdmin(cluster, group);
  const { state, protocolType } = await admin.describe();
  const committed = await admin.committed(protocolType);
  if (committed.length === 0 && state === DEAD) throw new CommandError(`there is no group "${group}"`);
  return { committed, protocolType };
}

async function commit(
  cluster: Cluster,
  group: string,
  { committed, protocolType }: {
    readonly committed: readonly OffsetToCommit[];
    readonly protocolType: string | undefined;
  },
): Promise<void> {
  const results = await new GroupAdmin(cluster, group).commit(committed, protocolType);
  const refused = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (refused === undefined) return;
  const { topic, partition, errorCode } = refused;
  const isActive = errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.NON_EMPTY_GROUP;
  throw new BrokerError(
    `cannot set ${topic}-${partition} of group "${group}"`,
    errorCode,
    isActive ? "the group has active members; stop its consumers first" : null,
  );
}

function parsePosition(fields: Readonly<Record<string, unknown>>): Position | null {
  const { group, topic, type, metadata = "" } = fields;
  const partition = longOf(fields["partition"]);
  const offset = longOf(fields["offset"]);
  if (typeof group !== "string" || typeof topic !== "string" || typeof metadata !== "string") return null;
  if (typeof partition !== "number" || partition < 0 || offset === null || offset < 0) return null;
  if (type !== undefined && type !== SHARE_PROTOCOL) return null;
  return { group, topic, partition, offset, metadata, type };
}
