/** The operation that applies retention and compaction to a topic at once, instead of at the brokers' next check. */

import { BrokerError } from "../../../client/errors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { cleanLogs } from "../../../common/protocol/own/clean_logs.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { partitionIndex, topicName, warnings, warningsOf } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { step } from "../plan.ts";
import { integer, list, nullable, struct } from "../schema.ts";
import { holderText } from "../topics/deletion_preview.ts";
import { askEachBroker, TEST_CONTROLS } from "./each_broker.ts";

/** A broker responds when it has compacted all its replicas of the topic. */
const TIMEOUT_MS = 3_600_000;

type Cleaned = Decoded<typeof cleanLogs.response>["partitions"][number];

export const cleanTopic = changeOperation({
  name: "cleanTopic",
  route: "POST /topics/{topic}/clean",
  tag: TEST_CONTROLS,
  summary: "Compacts a topic and applies its retention now, and waits until that is done",
  description:
    "Compaction includes the newest records, whatever the dirty ratio. It stops at an open transaction, and at records that are newer than `min.compaction.lag.ms`.",
  needs: [TopicPermission.ALTER],
  input: { topic: topicName },
  output: struct({
    partitions: list(struct({
      partition: partitionIndex,
      startOffset: integer(),
      endOffset: integer(),
      compactedOffset: nullable(
        integer({ description: "All records below it are compacted. Null if the topic is not compacted." }),
      ),
    })),
    warnings,
  }),
  async plan(cluster, { topic }) {
    const action = `clean topic "${topic}"`;
    const control = cluster.forTestControls;
    const ask = (validateOnly: boolean) =>
      askEachBroker(cluster, cleanLogs, { request: { topic, validateOnly }, action, timeoutMs: TIMEOUT_MS });
    control.forget(topic);
    const { partitions } = await control.topic(topic);
    await ask(true);
    let cleaned: Cleaned[] = [];
    const run = async () => {
      const byIndex = new Map(
        (await ask(false)).flatMap((one) => one.partitions).map((one) => [one.partitionIndex, one]),
      );
      cleaned = partitions.map(({ index }) => {
        const result = byIndex.get(index);
        if (result !== undefined) return result;
        throw new BrokerError(
          `cannot ${action}`,
          ErrorCode.LEADER_NOT_AVAILABLE,
          `partition ${index} has no leader`,
        );
      });
    };
    const details = ["apply its retention and compaction now"];
    const change: Change = { action: "change", kind: "topic", name: topic, details };
    return { steps: [step(change, run)], output: () => outputOf(cleaned) };
  },
});

function outputOf(cleaned: readonly Cleaned[]) {
  return {
    partitions: cleaned.map(({ partitionIndex, startOffset, endOffset, compactedOffset }) => ({
      partition: partitionIndex,
      startOffset,
      endOffset,
      compactedOffset: compactedOffset < 0 ? null : compactedOffset,
    })),
    ...warningsOf(
      cleaned.map(({ partitionIndex, compactedOffset, obstacle, held }) =>
        obstacle !== null
          ? `partition ${partitionIndex} is compacted only up to offset ${compactedOffset}: ${obstacle}`
          : held === null
          ? undefined
          : `${
            holderText(held)
          } keep the records of partition ${partitionIndex} from offset ${held.offset} on, ` +
            `beyond ${held.limit}`
      ),
    ),
  };
}
