/**
 * Protects the committed offsets of the group `GROUP.redrive`. They state which dead-letter records a redrive has sent
 * back, so without them the next redrive would revive finished jobs.
 */

import { DeadLetterConfig, REDRIVE_SUFFIX } from "../../../common/core/dead_letters.ts";
import { ConfigResourceType, configsOf, type MetadataImage } from "../../../common/metadata/image.ts";

/** Returns the existing dead-letter topic whose redrives `groupId` tracks; null for any other group. */
export function redrivenTopicOf(image: MetadataImage, groupId: string): string | null {
  if (!groupId.endsWith(REDRIVE_SUFFIX)) return null;
  const configs = configsOf(image, ConfigResourceType.GROUP, groupId.slice(0, -REDRIVE_SUFFIX.length));
  const topic = configs.get(DeadLetterConfig.topic);
  return topic !== undefined && image.topics.byName.has(topic) ? topic : null;
}
