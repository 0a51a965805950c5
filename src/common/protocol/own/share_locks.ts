/**
 * ShareLocks (1004) is a Sluice API that Kafka does not have. After a planned change of leader, the new leader takes the
 * record locks of share groups from the old one. ApiVersions advertises this API only to Sluice's own clients.
 */

import { api, array, bool, int16, int32, int64, message, string, uuid } from "../schema.ts";

const shareLocksRequest = message("ShareLocksRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    partitions: array("0+", {
      topicId: uuid("0+"),
      index: int32("0+"),
      /** The epoch in which the sender leads. */
      leaderEpoch: int32("0+"),
    }),
  },
});

const shareLocksResponse = message("ShareLocksResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
    /** One entry for each group and partition with locks. */
    shares: array("0+", {
      topicId: uuid("0+"),
      index: int32("0+"),
      groupId: string("0+"),
      stateEpoch: int32("0+"),
      ordersKeys: bool("0+"),
      locks: array("0+", {
        first: int64("0+"),
        last: int64("0+"),
        /** The delivery count of the records from offset `first` to `last`. */
        count: int16("0+"),
        member: string("0+"),
        /** The hash of the key that the record blocks; 0 for none. */
        key: int32("0+"),
        /** The time until the lock expires. */
        leftMs: int32("0+"),
      }),
    }),
  },
});

export const shareLocks = api(1004, "ShareLocks", shareLocksRequest, shareLocksResponse);
