/** The operations that export and import the committed offsets of groups, and that clone a group from its offsets. */

import { describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { DEAD } from "../../../client/group/group_admin.ts";
import type { CommittedOffset, OffsetToCommit } from "../../../client/group/group_offsets.ts";
import { boundsOf } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { mayMissTopics } from "../access/hidden.ts";
import { OperationError } from "../errors.ts";
import { groupId, place, warnings, warningsOf } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { concurrentIfSingle, planOf, type Step } from "../plan.ts";
import { list, long, oneOf, optional, string, struct } from "../schema.ts";
import { anchor, withAnchors, withTranslatedOffsets } from "./anchors.ts";
import { force, type GroupState, type OffsetChange, offsetSteps, readGroup } from "./offset_step.ts";
import { positionState } from "./redrive_position.ts";

const offsets = list(struct({
  group: groupId,
  ...place,
  offset: long({ minimum: 0 }),
  metadata: string({ maxLength: 32_767 }),
  type: optional(oneOf([SHARE_PROTOCOL], { description: "Set for the start offset of a share group." })),
  anchor: optional(anchor),
}));

async function readOffsets(cluster: Cluster, group: string) {
  const { description: { state, protocolType }, committed } = await readGroup(cluster, group);
  if (committed.length === 0 && state === DEAD) {
    throw new OperationError("missing", `there is no group "${group}"`);
  }
  const type = protocolType === SHARE_PROTOCOL && { type: SHARE_PROTOCOL } as const;
  return {
    offsets: committed.map(({ topic, partition, offset, metadata }) => (
      { group, topic, partition, offset, metadata, ...type }
    )),
    ...warningsOf([
      await mayMissTopics(cluster)
        ? `the copy of group "${group}" may be incomplete: it contains only the topics that this user is authorized to see`
        : undefined,
      ...type ? await uncopiedJobs(cluster, group, committed) : [],
    ]),
  };
}

export const exportOffsets = operation({
  name: "exportOffsets",
  tag: "Consumer groups",
  summary: "Reads the committed offsets of a group, in the form that importOffsets takes",
  needs: [GroupPermission.DESCRIBE],
  input: { group: groupId },
  output: struct({ offsets, warnings }),
  async run(cluster, { group }) {
    const { offsets, warnings = [] } = await readOffsets(cluster, group);
    const all = [...warnings];
    if (offsets[0]?.type === SHARE_PROTOCOL && await positionState(cluster, group) === "stored") {
      all.push(
        `in a copy of group "${group}", redriven jobs count as dead again: the position of its redrives is not copied`,
      );
    }
    return {
      offsets: await withAnchors(cluster, offsets, (warning) => all.push(warning)),
      ...warningsOf(all),
    };
  },
});

/** The steps that commit copied offsets. Their preview tests the metadata against the limit of the group's coordinator. */
async function copySteps(
  cluster: Cluster,
  state: GroupState,
  commit: OffsetChange & { readonly action: "commit" },
): Promise<Step[]> {
  if (commit.type === SHARE_PROTOCOL || !commit.offsets.some(({ metadata }) => metadata)) {
    return await offsetSteps(cluster, state, commit);
  }
  const { coordinator } = state.description;
  const configs = await describeConfigs(
    cluster,
    { type: ConfigResourceType.BROKER, name: `${coordinator}` },
    { isOptional: true },
  ).catch(
    (error) => {
      // The commit needs no right to read configs, so the plan goes on with a caveat.
      if (error instanceof BrokerError) return [];
      throw error;
    },
  );
  const limit = configs.find(({ name }) => name === "offset.metadata.max.bytes")?.value;
  if (limit) return await offsetSteps(cluster, state, { ...commit, maxMetadataLength: Number(limit) });
  const caveat =
    "not checked: the length of the metadata; the broker does not show offset.metadata.max.bytes";
  return (await offsetSteps(cluster, state, commit)).map((one) => ({ ...one, caveat }));
}

export const importOffsets = changeOperation({
  name: "importOffsets",
  tag: "Consumer groups",
  summary: "Sets the committed offsets of groups without members",
  needs: [GroupPermission.READ],
  input: { offsets, force },
  async plan(cluster, input) {
    const translated = await withTranslatedOffsets(cluster, input.offsets);
    const byGroup = Map.groupBy(translated, (one) => one.group);
    const states = await mapConcurrently(
      byGroup.keys(),
      (group) => readGroup(cluster, group),
      OWN_CONNECTIONS,
    );
    const boundsAt = await boundsOf(cluster, [
      ...new Map(translated.map((one) => [keyOf(one), one])).values(),
    ]);
    const steps = await mapConcurrently(
      [...byGroup.values()].entries(),
      ([index, offsets]) => {
        const { type } = offsets[0]!;
        const kindOf = (type: string | undefined) => type === SHARE_PROTOCOL ? "share" : "consumer";
        const others = new Map(
          offsets.filter((one) => kindOf(one.type) !== kindOf(type)).map((one) => [
            keyOf(one),
            `the offset is that of a ${kindOf(one.type)} group, but is imported for a ${
              kindOf(type)
            } group, like the group's first offset`,
          ]),
        );
        return copySteps(cluster, states[index]!, {
          action: "commit",
          type,
          offsets,
          isRestore: true,
          force: input.force,
          boundsAt,
          warningOf: (one) => others.get(keyOf(one)),
        });
      },
      OWN_CONNECTIONS,
    );
    return planOf(...concurrentIfSingle(steps));
  },
});

export const cloneGroup = changeOperation({
  name: "cloneGroup",
  tag: "Consumer groups",
  summary: "Creates a group with the committed offsets of another",
  needs: [GroupPermission.DESCRIBE],
  input: { group: groupId, to: groupId, force },
  async plan(cluster, { group, to, force }) {
    const { offsets, warnings = [] } = await readOffsets(cluster, group);
    if (offsets.length === 0) {
      throw new OperationError(
        "conflict",
        `group "${group}" has no committed offsets${
          await mayMissTopics(cluster) ? " of topics that this user is authorized to see" : ""
        }`,
      );
    }
    const { type } = offsets[0]!;
    const target = await readGroup(cluster, to);
    if (target.committed.length > 0) {
      throw new OperationError("conflict", `group "${to}" already has offsets; delete it first`);
    }
    const uncopied = [...warnings, ...await uncopiedConfigs(cluster, group)];
    // The warnings about the whole copy are shown once, with its first offset.
    const warningOf = (one: OffsetToCommit) => one === offsets[0] ? uncopied.join("; ") : undefined;
    return planOf(...await copySteps(cluster, target, { action: "commit", type, offsets, force, warningOf }));
  },
});

// Builds the warnings of an offset export or a group clone about what is not copied: the delivery state of a share
// group's records ("jobs"), and the group's configs.

const MAX_NAMED = 5;

/**
 * Warns that a copy has only the start offsets: it redelivers later acknowledged records, and loses delivery counts.
 */
async function uncopiedJobs(
  cluster: Cluster,
  group: string,
  committed: readonly CommittedOffset[],
): Promise<string[]> {
  await cluster.refresh([...new Set(committed.map(({ topic }) => topic))]);
  const ends = await reachableOffsets(cluster, committed, LATEST);
  // A lag that is shorter than the rest of the log shows that some jobs there are finished.
  // An unknown lag may hide some.
  const repeating = committed.filter((one) =>
    Number(one.offset) + (one.lag ?? 0) < (ends.get(keyOf(one)) ?? Infinity)
  );
  const names = repeating.slice(0, MAX_NAMED).map(keyOf).join(", ") +
    (repeating.length > MAX_NAMED ? ` and ${repeating.length - MAX_NAMED} more partitions` : "");
  return [
    ...repeating.length > 0
      ? [
        `any finished or cancelled jobs of ${names} after the start offset will run again in a copy of group "${group}"`,
      ]
      : [],
    ...committed.some(({ lag }) => lag !== 0)
      ? [`the delivery counts and backoffs of the unfinished jobs of group "${group}" are not copied`]
      : [],
  ];
}

/** Warns of the configs of a group, which its clone lacks. */
async function uncopiedConfigs(cluster: Cluster, group: string): Promise<string[]> {
  try {
    const configs = await describeConfigs(cluster, { type: ConfigResourceType.GROUP, name: group });
    const own = configs.filter(({ source }) => source === "group").map(({ name, value }) =>
      `${name}=${value}`
    );
    return own.length === 0 ? [] : [
      `the configs of group "${group}" are not copied: ${
        own.join(", ")
      }; set them with "sluice config set --group"`,
    ];
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error;
    // Kafka before 4.0 has no configs of groups.
    if (error.code === ErrorCode.INVALID_REQUEST) return [];
    return [`any configs of group "${group}" are not copied; ${error.message}`];
  }
}
