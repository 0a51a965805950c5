/**
 * Declares the REST operations that search, read and produce records. Unlike admin operations, they have no plan or
 * preview, and each has its own signature: the HTTP handlers supply the callbacks or the producer.
 */

import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Declaration } from "../operation.ts";
import type { Shape } from "../schema.ts";
import { checkedTopicId, PartitionRead, startingPoint } from "./read_partition.ts";
import { searchInput, searchProgress, searchTopic } from "./search_topic.ts";
import { abortSending, mustBeSendable, sendAtomically, sendRecords } from "./send.ts";

export type RecordOperation = Required<
  Pick<Declaration<Shape, never>, "name" | "route" | "tag" | "summary" | "description" | "needs">
>;

function recordOperation<Parts>(definition: Omit<RecordOperation, "tag"> & Parts): RecordOperation & Parts {
  return { tag: "Records", ...definition };
}

export const browseRecords = recordOperation({
  name: "browseRecords",
  route: "GET /topics/{topic}/records",
  summary: "Searches a topic",
  description:
    "Reads the partitions from `from` up to their ends at the first request, at most `scan` records at a " +
    "time. While `isDone` is false, repeat the request with `continuation`.",
  needs: [TopicPermission.READ],
  input: searchInput,
  output: searchProgress,
  run: searchTopic,
});

export const consumePartition = recordOperation({
  name: "consume",
  route: "GET /topics/{topic}/partitions/{partition}/consume",
  summary: "Reads records of a partition from an offset",
  description: "Returns the existing records at once. Without any, it waits as long as `timeout` " +
    "says. The next request continues at `nextOffset`, with `topicId`.",
  needs: [TopicPermission.READ],
  identify: checkedTopicId,
  locate: startingPoint,
  open: (...given: ConstructorParameters<typeof PartitionRead>) => new PartitionRead(...given),
});

/** Also resends records that were read, which carry the bytes and the partition of their originals. */
export const produceRecords = recordOperation({
  name: "produce",
  route: "POST /topics/{topic}/produce",
  summary: "Stores a record, or many",
  description:
    "A body is one record, an object with `records`, or a record a line (NDJSON). Records of one " +
    "partition stay in their order. A missing topic is created if the brokers create topics by " +
    "themselves. When only some records are stored, the status is 207 and the response says which.",
  needs: [TopicPermission.WRITE],
  check: mustBeSendable,
  run: sendRecords,
});

export const produceAtomically = recordOperation({
  name: "produceAtomically",
  route: "POST /transactions",
  summary: "Stores records of several topics, all or none",
  description: "Consumers of committed records see all of them or none. After an error none is committed; " +
    "after a 503 or 504 the result is unknown. The user needs WRITE on the topics, and either ALTER on the " +
    "cluster or WRITE on the transactional ids with the prefix `sluice-rest-`.",
  needs: [],
  run: sendAtomically,
  abort: abortSending,
});
