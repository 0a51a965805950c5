/** @jsxImportSource preact */
/**
 * Shows the state stores of a stream application, found through their changelog topics. Shows nothing for other groups.
 */

import { bytes, rate } from "../../format.ts";
import { ListPanel } from "../../parts/table.tsx";
import { latestRate } from "../../state/live.ts";
import { hrefOf } from "../../state/route.ts";
import { groupViews, type TopicView, topicViews } from "../../state/view.ts";

/**
 * Matches the suffix `-STORE-changelog`, which follows the application id in the name of a changelog topic. Kafka
 * Streams uses the same naming.
 */
const CHANGELOG = /^-(.+)-changelog$/;

interface StoreView {
  readonly name: string;
  readonly changelog: TopicView;
}

/**
 * Finds an application's state stores by the names of their changelog topics. A topic name can match two application
 * ids, such as `shop` and `shop-eu`. Such a topic belongs to the longer id.
 */
function storesOf(
  groupId: string,
  topics: readonly TopicView[],
  groupIds: readonly string[],
): StoreView[] {
  const longer = groupIds.filter((other) => other.startsWith(`${groupId}-`));
  return topics.flatMap((changelog) => {
    if (!changelog.name.startsWith(groupId)) return [];
    if (longer.some((other) => changelog.name.startsWith(`${other}-`))) return [];
    const name = CHANGELOG.exec(changelog.name.slice(groupId.length))?.[1];
    return name === undefined ? [] : { name, changelog };
  });
}

export function GroupStores({ groupId }: { groupId: string }) {
  const stores = storesOf(groupId, topicViews.value, groupViews.value.map((group) => group.groupId));
  return (
    <ListPanel
      label="Stores"
      rows={stores}
      keyOf={({ name }) => name}
      columns={[
        {
          head: "Store",
          cell: ({ name, changelog }) => <a href={hrefOf(["topics", changelog.name])}>{name}</a>,
        },
        { head: "Changes", number: ({ changelog }) => latestRate(`in:${changelog.name}`), format: rate },
        { head: "Changelog", number: ({ changelog }) => changelog.sizeBytes, format: bytes },
        { head: "Partitions", number: ({ changelog }) => changelog.partitions.length },
      ]}
    />
  );
}
