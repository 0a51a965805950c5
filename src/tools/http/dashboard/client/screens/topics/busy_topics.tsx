/** @jsxImportSource preact */
/** The topics that currently receive the most records. */

import { bytes, rate } from "../../format.ts";
import { Bar, Empty } from "../../parts/basics.tsx";
import { ColumnTable } from "../../parts/table.tsx";
import { beat, latestRate } from "../../state/live.ts";
import { hrefOf } from "../../state/route.ts";
import { topicViews } from "../../state/view.ts";

const SHOWN = 6;

export function BusyTopics() {
  beat.value;
  const topics = topicViews.value
    .filter(({ isInternal }) => !isInternal)
    .map((topic) => ({ ...topic, now: latestRate(`in:${topic.name}`) }))
    .sort((a, b) => b.now - a.now || b.sizeBytes - a.sizeBytes)
    .slice(0, SHOWN);
  if (topics.length === 0) {
    return (
      <Empty title="No topics yet">
        <p class="quiet">A topic appears when it is created or a client produces to it.</p>
      </Empty>
    );
  }
  const most = Math.max(1, ...topics.map(({ now }) => now));
  return (
    <ColumnTable
      label="Busiest topics"
      rows={topics}
      keyOf={({ name }) => name}
      columns={[
        { head: "Topic", class: "wrap", cell: ({ name }) => <a href={hrefOf(["topics", name])}>{name}</a> },
        { head: "Records in", class: "number", cell: ({ now }) => rate(now) },
        {
          head: "Share of the busiest",
          class: "bar-cell",
          isHeadHidden: true,
          cell: ({ now }) => (
            <Bar share={now / most} label={`${Math.round(now / most * 100)} % of the busiest`} />
          ),
        },
        { head: "Size", class: "number", cell: ({ sizeBytes }) => bytes(sizeBytes) },
      ]}
    />
  );
}
