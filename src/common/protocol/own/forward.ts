/**
 * Forward (1003) is a Sluice API that Kafka does not have. A follower that has caught up uses it to get the batches of
 * a partition as they are appended, without sending Fetch requests. ApiVersions advertises this API only to Sluice's
 * own nodes and clients.
 *
 * A flow is the forwarding of one partition on one connection. Either side may send at any time. A request has no
 * response, and the leader pushes each response with the correlation id {@link PUSHED}.
 */

import { api, array, arrayOf, bool, int32, int64, message, records, uuid } from "../schema.ts";

/** The correlation id of a response that no request waits for. */
export const PUSHED = -1;

const forwardRequest = message("ForwardRequest", {
  versions: "0-1",
  flexible: "none",
  fields: {
    replicaId: int32("0+"),
    brokerEpoch: int64("0+"),
    /** The partitions to forward from now on. The follower gives each flow an id that it uses once on a connection. */
    begun: array("0+", {
      id: int32("0+"),
      topicId: uuid("0+"),
      partition: int32("0+"),
      leaderEpoch: int32("0+"),
      offset: int64("0+"),
      /** The size limit of one read; a larger batch is forwarded alone. */
      maxBytes: int32("0+"),
    }),
    /** The bounds of the follower's logs. They acknowledge records, as the offsets of a Fetch do. */
    progress: array("0+", { id: int32("0+"), logEndOffset: int64("0+"), logStartOffset: int64("0+") }),
    /** The flows that the follower has ended. It replicates their partitions with Fetch again. */
    ended: arrayOf(int32, "0+"),
    /** Asks for a response at once, with the high watermarks that have moved. */
    isPing: bool("0+"),
  },
});

const forwardResponse = message("ForwardResponse", {
  versions: "0-1",
  flexible: "none",
  fields: {
    flows: array("0+", {
      id: int32("0+"),
      highWatermark: int64("0+"),
      logStartOffset: int64("0+"),
      /** Whether the leader knows that the records have no delayed job. */
      isUndelayed: bool("1+", { default: false }),
      records: records("0+", { nullable: "0+" }),
    }),
    /** The flows that the leader has ended. The follower must fetch their partitions again. */
    ended: arrayOf(int32, "0+"),
  },
});

export const forward = api(1003, "Forward", forwardRequest, forwardResponse);
