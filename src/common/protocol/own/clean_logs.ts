/** The Sluice API behind `sluice topic clean`. */

import { api, array, bool, int16, int32, int64, message, string, struct } from "../schema.ts";

const versions = { versions: "0", flexible: "0+" } as const;
const nullableString = string("0+", { nullable: "0+", default: null });

const cleanLogsRequest = message("CleanLogsRequest", {
  ...versions,
  fields: { topic: string("0+"), validateOnly: bool("0+") },
});

const cleanLogsResponse = message("CleanLogsResponse", {
  ...versions,
  fields: {
    errorCode: int16("0+"),
    errorMessage: nullableString,
    /** Only the partitions that the broker leads. */
    partitions: array(
      "0+",
      {
        partitionIndex: int32("0+"),
        startOffset: int64("0+"),
        endOffset: int64("0+"),
        /** All records below this offset are compacted; -1 if the topic is not compacted. */
        compactedOffset: int64("0+"),
        /** Why compaction has stopped before `endOffset`. */
        obstacle: nullableString,
        /** The job that keeps records beyond the config `limit`, as in the response to DescribeLogDirs. */
        held: struct(
          "0+",
          { offset: int64("0+"), groupId: nullableString, limit: string("0+"), isUnknown: bool("0+") },
          { nullable: "0+", default: null, tag: 0 },
        ),
      },
      { optional: true },
    ),
  },
});

/**
 * CleanLogs (1033) applies retention and compaction to a broker's replicas of a topic, and responds when it is done.
 */
export const cleanLogs = api(1033, "CleanLogs", cleanLogsRequest, cleanLogsResponse);
