/** `sluice group export` and `sluice group import`: the positions of groups as lines of JSON. */

import { BrokerError } from "../../client/errors.ts";
import { DEAD, GroupAdmin } from "../../client/group/group_admin.ts";
import type { OffsetToCommit } from "../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { longOf, printExact } from "../../core/exact_json.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../connect.ts";
import { print, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { fileFlag, readImport } from "../input.ts";
import { message, toggle } from "../options.ts";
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
        const admin = new GroupAdmin(cluster, group);
        const { state, protocolType } = await admin.describe();
        const committed = await admin.committed(protocolType);
        if (committed.length === 0 && state === DEAD) throw new CommandError(`there is no group "${group}"`);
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
          const results = await new GroupAdmin(cluster, group).commit(offsets, offsets[0]!.type);
          const refused = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
          if (refused === undefined) continue;
          const { topic, partition, errorCode } = refused;
          const isActive = errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
            errorCode === ErrorCode.NON_EMPTY_GROUP;
          throw new BrokerError(
            `set ${topic}-${partition} of group "${group}"`,
            errorCode,
            isActive ? "the group has active members; stop its consumers first" : null,
          );
        }
      });
    }
    await tell(context, `${positions.length} positions`);
  },
});

function parsePosition(fields: Readonly<Record<string, unknown>>): Position | null {
  const { group, topic, type, metadata = "" } = fields;
  const partition = longOf(fields["partition"]);
  const offset = longOf(fields["offset"]);
  if (typeof group !== "string" || typeof topic !== "string" || typeof metadata !== "string") return null;
  if (typeof partition !== "number" || partition < 0 || offset === null || offset < 0) return null;
  if (type !== undefined && type !== SHARE_PROTOCOL) return null;
  return { group, topic, partition, offset, metadata, type };
}
