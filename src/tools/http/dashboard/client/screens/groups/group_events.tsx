/** @jsxImportSource preact */
/** The recent rebalances, membership changes and refusals of a group, newest first. */

import type { describeGroup } from "../../../../../admin/groups/describe.ts";
import type { OutputOf } from "../../../../../admin/operation.ts";
import { inWords } from "../../../../../../common/core/text/durations.ts";
import { eventDetails } from "../../../../../../common/core/text/group_events.ts";
import { visible } from "../../../../../../common/core/text/visible.ts";
import { ListPanel } from "../../parts/table.tsx";

export function GroupEvents({ events = [] }: { events: OutputOf<typeof describeGroup>["events"] }) {
  return (
    <ListPanel
      label="Recent events"
      rows={events.map((event, index) => ({ ...event, index })).reverse()}
      keyOf={({ index }) => String(index)}
      columns={[
        { head: "When", value: ({ ageMs }) => ageMs, cell: ({ ageMs }) => `${inWords(ageMs)} ago` },
        { head: "Event", cell: ({ kind }) => kind },
        { head: "Details", class: "wrap", cell: (event) => visible(eventDetails(event)) },
      ]}
    />
  );
}
