/** The share group configs that a partition leader needs to serve the group. */

import type { BrokerConfig, Overrides } from "../../../common/config/broker_config.ts";
import type { ShareSettings } from "../../coordinator/share/types.ts";
import { DeadLetterConfig } from "../../../common/core/dead_letters.ts";
import { SHARE_VERSION } from "../../../common/metadata/features.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { groupValue } from "../groups/group_config.ts";

export interface ShareConfig extends ShareSettings {
  readonly readCommitted: boolean;
  /** `share.auto.offset.reset`. */
  readonly reset: string;
  readonly deadLetterTopic: string;
  /** If true, a record in the dead-letter topic contains the key and value of the original record. */
  readonly copiesRecords: boolean;
}

/** The feature level of share groups: 0 disables them, 1 enables them, and 2 adds dead letters. */
export function shareVersion({ features }: MetadataImage): number {
  return features.get(SHARE_VERSION) ?? 0;
}

export function shareConfigOf(
  config: BrokerConfig,
  overrides: Overrides | undefined,
  version: number,
): ShareConfig {
  const group = { config, overrides };
  const deadLetterTopic = groupValue(group, DeadLetterConfig.topic);
  const copiesWholeRecords = groupValue(group, "errors.deadletterqueue.whole.record.enable");
  return {
    lockMs: groupValue(group, "share.record.lock.duration.ms"),
    deliveryLimit: groupValue(group, "share.delivery.attempts") ||
      groupValue(group, "share.delivery.count.limit"),
    maxLocks: groupValue(group, "share.partition.max.record.locks"),
    mayRenew: groupValue(group, "share.renew.acknowledge.enable"),
    hasDeadLetters: version >= 2 && deadLetterTopic !== "",
    backoffMs: groupValue(group, "share.retry.backoff.ms"),
    maxBackoffMs: groupValue(group, "share.retry.backoff.max.ms"),
    delays: groupValue(group, "share.delayed.delivery.enable"),
    ordersKeys: groupValue(group, "share.key.order.enable"),
    readCommitted: groupValue(group, "share.isolation.level") === "read_committed",
    reset: groupValue(group, "share.auto.offset.reset"),
    deadLetterTopic,
    copiesRecords: copiesWholeRecords || groupValue(group, "errors.deadletterqueue.copy.record.enable"),
    copiesWholeRecords,
  };
}
