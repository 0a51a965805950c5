/** `sluice group export`, `import` and `clone`: the commands that copy the committed offsets of groups. */

import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { longOf, printExact } from "../../common/core/text/exact_json.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { connectionFlags, dryRunFlag, forceFlag, resultFlags } from "../shared/connection/flags.ts";
import { ExitCode, print, sayLine, sayOnTerminal, warn } from "../context.ts";
import { fileFlag, readImport } from "../shared/terminal/input.ts";
import { argument, message, option, string } from "../shared/values/options.ts";
import { groupNames } from "../shared/group_names.ts";
import { runChange } from "../shared/change.ts";
import { cloneGroup, exportOffsets, importOffsets } from "../../tools/admin/groups/transfer.ts";
import { type OutputOf } from "../../tools/admin/operation.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../common/core/work/concurrently.ts";
import { anchor } from "../../tools/admin/groups/anchors.ts";
import { InvalidValue } from "../../tools/admin/schema.ts";
import { commandOf } from "../operation_command.ts";

export const exportCommand = defineCommand({
  options: { names: groupNames },
  sharedOptions: connectionFlags,
  description:
    message`Prints the committed offsets of groups, one partition per line, in the format that import reads. For a share group, it prints the start offsets, so the finished records after them are delivered again. "sluice export" prints the configs of groups.`,
  examples: [
    ["sluice group export billing > billing.jsonl", "Save the offsets of a group"],
    [
      "sluice group export billing | sluice group import -b other:9092",
      "Copy the offsets to another cluster",
    ],
  ],
  async run(options, context) {
    await withCluster(options, context, async (cluster) => {
      const exported = await mapConcurrently(
        options.names,
        (group) => exportOffsets.run(cluster, { group }),
        OWN_CONNECTIONS,
      );
      for (const { offsets, warnings = [] } of exported) {
        await warn(context, warnings);
        await print(context, offsets.map((one) => `${printExact(one)}\n`).join(""));
      }
    });
  },
});

export const importCommand = defineCommand({
  options: {
    file: fileFlag,
    force: forceFlag,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Sets the committed offsets of groups from the output of export. The groups must have no members. In a copy of a topic whose records have other offsets, each group continues with the same record.`,
  examples: [["sluice group import < billing.jsonl", "Restore the saved offsets of a group"]],
  async run(options, context) {
    const positions = await readImport(options.file, context, {
      what: "position",
      fields: "group, topic, partition and offset",
      parse: parsePosition,
    });
    const show = () => sayOnTerminal(context, `${positions.length} positions`);
    return await runChange(
      importOffsets,
      { offsets: positions, force: options.force },
      { options, context, show, saysEffects: true },
    ).catch(
      async (error) => {
        // Scripts use a dry run to check a file where there is no cluster.
        if (!options.dryRun || !(error instanceof CommandError) || error.exitCode !== ExitCode.UNREACHABLE) {
          throw error;
        }
        await sayLine(context, "warning: only the input was checked, because the cluster does not respond");
        await show();
      },
    );
  },
});

export const cloneCommand = commandOf(cloneGroup, {
  options: {
    group: argument(string({ metavar: "GROUP" })),
    to: option("--to", string({ metavar: "NAME" }), { description: message`The name of the new group.` }),
    force: forceFlag,
  },
  description: message`Creates a group with the committed offsets of another.`,
  examples: [["sluice group clone billing --to billing-test", "A new group that continues where billing is"]],
  show: (_, context) => sayOnTerminal(context, `created group ${context.values.to}`),
});

function parsePosition(
  fields: Readonly<Record<string, unknown>>,
): OutputOf<typeof exportOffsets>["offsets"][number] | null {
  const { group, topic, type, metadata = "" } = fields;
  const partition = longOf(fields["partition"]);
  const offset = longOf(fields["offset"]);
  if (typeof group !== "string" || typeof topic !== "string" || typeof metadata !== "string") return null;
  if (typeof partition !== "number" || partition < 0 || offset === null || offset < 0) return null;
  if (type !== undefined && type !== SHARE_PROTOCOL) return null;
  const position = { group, topic, partition, offset, metadata, type } as const;
  if (fields["anchor"] === undefined) return position;
  try {
    return { ...position, anchor: anchor.read(fields["anchor"]) };
  } catch (error) {
    if (error instanceof InvalidValue) return null;
    throw error;
  }
}
