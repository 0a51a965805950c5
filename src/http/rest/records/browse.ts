/** `GET /topics/{topic}/records`: searches a part of a topic, and shows the matches as the sender may see them. */

import { topicName } from "../../../admin/fields.ts";
import { searchInput, searchProgress, searchTopic } from "../../../admin/records/search_topic.ts";
import { type Infer, list, optional, string, struct } from "../../../admin/schema.ts";
import { TopicRight } from "../../../security/acl/rights.ts";
import { route } from "../route.ts";
import { isolationParam, viewParams } from "./consume.ts";
import { partitionList } from "./partition_list.ts";
import { type RecordJson, storedRecord } from "./record_json.ts";

const searchResult = struct({
  topic: string(),
  records: list(storedRecord, {
    description: "Within a partition oldest first, or newest first with `order=newest`.",
  }),
  ...searchProgress,
});
export type SearchResult = Infer<typeof searchResult>;

export const browseRoute = route({
  method: "GET",
  path: "/topics/{topic}/records",
  needs: [TopicRight.READ],
  operationId: "browseRecords",
  tag: "Records",
  summary: "Searches a topic",
  description:
    "Reads the partitions from `from` up to their ends at the first request, at most `scan` records at a " +
    "time. While `isDone` is false, repeat the request with `continuation`.",
  params: { topic: topicName },
  query: { ...searchInput, partition: optional(partitionList), ...viewParams, isolation: isolationParam },
  success: { status: 200, description: "The matching records.", schema: searchResult },
  problems: [404, 422],
  async handle({ params: { topic }, query, sender }, rest) {
    const view = rest.viewFor(sender, query);
    const records: RecordJson[] = [];
    const progress = await searchTopic(rest.reading, { ...query, topic, partitions: query.partition }, {
      forEach: (fetched, visit) =>
        view.forEach(fetched, visit, { loop: rest.http, what: "GET /topics/{topic}/records" }),
      onMatch: (record, partition, transaction) =>
        records.push({ ...view.jsonOf(record, { topic, partition }), ...transaction && { transaction } }),
      isFull: () => view.isFull,
    });
    return { body: { topic, records, ...progress } };
  },
});
