/** `GET /topics/{topic}/records`: searches a part of a topic, and shows the matches as the sender may see them. */

import { topicName } from "../../../admin/fields.ts";
import { type Infer, list, optional, string, struct } from "../../../admin/schema.ts";
import { route } from "../route.ts";
import { isolationParam, viewParams } from "./consume.ts";
import { partitionList } from "./partition_list.ts";
import { storedRecord } from "./record_json.ts";
import { browseRecords } from "../../../admin/records/operations.ts";
import { declaredBy } from "../mount.ts";
import { TopicPermission } from "../../../../common/security/acl/permissions.ts";

const searchResult = struct({
  topic: string(),
  records: list(storedRecord, {
    description: "Within a partition oldest first, or newest first with `order=newest`.",
  }),
  ...browseRecords.output,
});
export type SearchResult = Infer<typeof searchResult>;

export const browseRoute = route({
  ...declaredBy(browseRecords),
  params: { topic: topicName },
  query: {
    ...browseRecords.input,
    partition: optional(partitionList),
    ...viewParams,
    isolation: isolationParam,
  },
  success: { status: 200, description: "The matching records.", schema: searchResult },
  problems: [404, 422],
  async handle({ params: { topic }, query, sender }, rest) {
    const view = rest.viewFor(sender, query, { what: browseRecords.route });
    const progress = await browseRecords.run(
      rest.reading,
      { ...query, topic, partitions: query.partition },
      view,
    );
    // With nothing to read, no Fetch request was sent that a broker could have refused.
    if (progress.total === 0) sender.demand(TopicPermission.READ, topic);
    return { body: { topic, records: view.takeList(), ...progress } };
  },
});
