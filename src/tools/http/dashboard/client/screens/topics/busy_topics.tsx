/** @jsxImportSource preact */
/** The topics that currently receive the most records. */

import { bytes, rate } from "../../format.ts";
import { Bar, Empty, topicLink } from "../../parts/basics.tsx";
import { List } from "../../parts/table.tsx";
import { latestRate } from "../../state/live.ts";
import { isUnknown, topicViews } from "../../state/view.ts";

const SHOWN = 6;

export function BusyTopics() {
  const topics = topicViews.value
    .filter(({ isInternal }) => !isInternal)
    .map((topic) => ({ ...topic, now: latestRate(`in:${topic.name}`) }))
    .sort((a, b) => (b.now ?? 0) - (a.now ?? 0) || b.sizeBytes - a.sizeBytes)
    .slice(0, SHOWN);
  if (topics.length === 0) {
    return (
      <Empty title={isUnknown.value ? "The topics are unknown" : "No topics yet"}>
        <p class="quiet">A topic appears when it is created or a client produces to it.</p>
      </Empty>
    );
  }
  const most = Math.max(1, ...topics.map(({ now }) => now ?? 0));
  return (
    <List
      label="Busiest topics"
      rows={topics}
      keyOf={({ name }) => name}
      columns={[
        { head: "Topic", class: "wrap", cell: ({ name }) => topicLink(name) },
        { head: "Records in", number: ({ now }) => now, format: rate },
        {
          head: "Share of the busiest",
          class: "bar-cell",
          isHeadHidden: true,
          cell: ({ now }) =>
            now !== null && (
              <Bar share={now / most} label={`${Math.round(now / most * 100)} % of the busiest`} />
            ),
        },
        { head: "Size", number: ({ sizeBytes }) => sizeBytes, format: bytes },
      ]}
    />
  );
}
