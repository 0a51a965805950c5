/**
 * Protects the committed offsets of the group `GROUP.redrive`. They state which dead-letter records a redrive has sent
 * back to the queue `GROUP`, so without them the next redrive would revive finished jobs. The redrive itself is a
 * client.
 */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { DeadLetterConfig, REDRIVE_SUFFIX } from "../../common/core/dead_letters.ts";
import { configsOf, type MetadataImage } from "../../common/metadata/image.ts";
import { ErrorCode, type RequestError } from "../../common/protocol/error_codes.ts";
import type { Shares } from "../../engine/broker/shares/shares.ts";
import type { Feature } from "../feature.ts";

export const redrives: Feature = {
  brokerPlugin: ({ metadata, shares }) => ({
    protectedTopicOf: (groupId) => redrivenTopicOf(metadata.image, groupId),
    checkGroupDeletion: (groupId) =>
      redrivenTopicOf(metadata.image, groupId) === undefined
        ? undefined
        : checkQueueIsGone(shares, queueOf(groupId)),
  }),
};

const queueOf = (groupId: string) => groupId.slice(0, -REDRIVE_SUFFIX.length);

/** Returns the existing dead-letter topic whose redrives `groupId` tracks; undefined for any other group. */
function redrivenTopicOf(image: MetadataImage, groupId: string): string | undefined {
  if (!groupId.endsWith(REDRIVE_SUFFIX)) return undefined;
  const topic = configsOf(image, ConfigResourceType.GROUP, queueOf(groupId)).get(DeadLetterConfig.topic);
  return topic !== undefined && image.topics.byName.has(topic) ? topic : undefined;
}

async function checkQueueIsGone({ leaders }: Shares, queue: string): Promise<RequestError | null> {
  const isMissing = await leaders.isMissing(queue);
  if (isMissing === null) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, errorMessage: null };
  if (isMissing) return null;
  const errorMessage =
    `without its offsets, a redrive would repeat finished jobs; delete group "${queue}" first`;
  return { errorCode: ErrorCode.POLICY_VIOLATION, errorMessage };
}
