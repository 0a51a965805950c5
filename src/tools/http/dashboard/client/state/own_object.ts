/**
 * The topic or group that a page shows. The live updates cover the whole cluster, so they refresh offsets less often
 * as the cluster grows. In a large cluster, a page therefore requests its own object.
 */

import { computed } from "@preact/signals";
import type { describeGroup } from "../../../../admin/groups/describe.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import type { describeTopic } from "../../../../admin/topics/describe.ts";
import { groupOffsetsOf } from "../../group_offsets.ts";
import { path } from "../api.ts";
import { useResponse } from "./response.ts";
import {
  type GroupView,
  groupViewOf,
  groupViews,
  partitionShapes,
  type TopicView,
  topicViewOf,
  topicViews,
} from "./view.ts";

/** Above this many partitions or committed offsets, the live updates are slower than a page's own requests. */
const MANY_PARTITIONS = 1_000;

const isLarge = computed(() =>
  partitionShapes.value.length > MANY_PARTITIONS ||
  groupViews.value.reduce((sum, { lags }) => sum + 1 + lags.length, 0) > MANY_PARTITIONS
);

/** Returns null if the request fails, so that the page shows what the live updates know. */
function useOwn<T>(address: string | null, partitions = 0): T | null {
  const { response, problem } = useResponse<T>(isLarge.value ? address : null, {
    everyMs: 3_000 + 2 * partitions,
  });
  return problem === null ? response : null;
}

export function useTopic(name: string): TopicView | undefined {
  const listed = topicViews.value.find((one) => one.name === name);
  const own = useOwn<OutputOf<typeof describeTopic>>(
    listed ? path("topics", name) : null,
    listed?.partitions.length,
  );
  if (listed === undefined || own === null) return listed;
  return topicViewOf(
    listed,
    listed.partitions.map((one) => {
      const { startOffset, endOffset, sizeBytes } = own.partitions[one.index] ?? {};
      return { ...one, start: startOffset ?? -1, end: endOffset ?? -1, sizeBytes: sizeBytes ?? -1 };
    }),
  );
}

export function useGroup(groupId: string): GroupView | undefined {
  const listed = groupViews.value.find((one) => one.groupId === groupId);
  const own = useOwn<OutputOf<typeof describeGroup>>(path("consumer-groups", groupId), listed?.lags.length);
  if (own === null) return listed;
  const { state, protocolType, protocol: assignor, coordinator, isLagComplete } = own;
  const view = groupViewOf({
    ...groupOffsetsOf({ ...own, lacksOffsets: own.findings.some(({ kind }) => kind === "no-offsets") }),
    state,
    assignor,
    coordinator,
    type: listed?.type ?? protocolType,
    members: own.members.map(({ assigned, tasks, ...one }) => ({
      ...one,
      assigned: assigned ?? [],
      ...tasks && { tasks },
    })),
  });
  return { ...view, isLagComplete };
}
