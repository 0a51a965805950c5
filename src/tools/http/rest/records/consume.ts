/**
 * `GET /topics/{topic}/partitions/{partition}/consume`: reads records of one partition, and can wait for new records
 * (long polling).
 */

import { FREE_BYTES } from "../../load.ts";
import { partitionIndex, positionOr, topicName } from "../../../admin/fields.ts";
import { route } from "../route.ts";
import { integer, list, oneOf, optional, string, struct, withDefault } from "../../../admin/schema.ts";
import { PLAIN_TYPES } from "../../../registry/reading/plain_types.ts";
import { valueFormats } from "../../../admin/records/json_printer.ts";
import { storedRecord } from "./record_json.ts";
import { consumePartition } from "../../../admin/records/operations.ts";
import { declaredBy } from "../mount.ts";
import { TopicPermission } from "../../../../common/security/acl/permissions.ts";
import { BrokerError } from "../../../../client/errors.ts";

const valueFormat = withDefault(
  oneOf(valueFormats, {
    description:
      "How keys and values are shown: `text` where they are UTF-8 and base64 otherwise, `json` parsed " +
      "where they are JSON, or always `base64`. Those with a schema are also shown decoded, except as `base64`.",
  }),
  "text",
);

const readAs = (what: string) =>
  optional(
    oneOf(PLAIN_TYPES, {
      description: `Decodes ${what} without a schema, as Java's serializers write this type.`,
    }),
  );

/** The query parameters that select the output format of records. */
export const viewParams = { format: valueFormat, keyAs: readAs("keys"), valueAs: readAs("values") };

export const isolationParam = withDefault(
  oneOf(["read_uncommitted", "read_committed"], {
    description: "Whether records of transactions that are open or aborted are shown.",
  }),
  "read_committed",
);

export const consumeRoute = route({
  ...declaredBy(consumePartition),
  params: { topic: topicName, partition: partitionIndex },
  query: {
    offset: positionOr("earliest"),
    topicId: optional(
      string({
        description:
          "The `topicId` of the previous response. If the topic was recreated since, the status is 409.",
        maxLength: 36,
      }),
    ),
    limit: withDefault(integer({ description: "The most records.", minimum: 1, maximum: 10_000 }), 100),
    timeout: withDefault(
      integer({
        description: "How long to wait for a first record, in milliseconds.",
        minimum: 0,
        maximum: 60_000,
      }),
      0,
    ),
    ...viewParams,
    isolation: isolationParam,
  },
  success: {
    status: 200,
    description: "The records, oldest first.",
    schema: struct({
      topic: string(),
      topicId: string({ description: "The id of the topic that the offsets belong to." }),
      partition: partitionIndex,
      records: list(storedRecord),
      nextOffset: integer({ description: "The offset for the next request." }),
      startOffset: integer({ description: "The first offset of the partition." }),
      endOffset: integer({ description: "The end offset at the time of the request." }),
    }),
  },
  problems: [404, 409, 422],
  async handle(
    {
      params,
      query: { offset, topicId: expected, timeout, limit, isolation, ...choice },
      sender,
      onDisconnect,
    },
    rest,
  ) {
    const view = rest.viewFor(sender, { ...choice, isolation }, { what: consumePartition.route });
    const place = { topic: params.topic, partition: params.partition };
    const topicId = await consumePartition.identify(rest.reading, place.topic, expected);
    /** The recreation of the topic during the request explains an offset that is out of range. */
    const explain = async (error: unknown): Promise<never> => {
      if (expected !== undefined && error instanceof BrokerError) {
        await consumePartition.identify(rest.reading, place.topic, expected);
      }
      throw error;
    };
    const { startOffset, endOffset, ...point } = await consumePartition.locate(
      rest.reading,
      place,
      offset,
      isolation,
    ).catch(explain);
    const read = consumePartition.open(place, { topicId, offset: point.offset, limit, page: view });
    if (point.offset < endOffset) {
      await read.takeUpTo(
        rest.reading,
        endOffset,
        (bytes) => bytes > FREE_BYTES && rest.http.load.checkMemory(rest.user),
      ).catch(explain);
    } else if (timeout > 0) {
      await rest.alone((cluster) => read.waitForRecords(cluster, timeout), rest.waiting, onDisconnect).catch(
        explain,
      );
    } else {
      // No Fetch request is sent that a broker could refuse.
      sender.demand(TopicPermission.READ, place.topic);
    }
    return {
      body: {
        ...place,
        topicId: read.topicId,
        records: view.takeList(),
        nextOffset: read.nextOffset,
        startOffset,
        endOffset,
      },
    };
  },
});
