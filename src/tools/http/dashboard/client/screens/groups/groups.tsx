/** @jsxImportSource preact */
/** All consumer groups. */

import { count, lagText, plural, rate } from "../../format.ts";
import { Chip, Empty, GroupLink, Note, PageHead, Panel, type Tone } from "../../parts/basics.tsx";
import { TextField } from "../../parts/fields.tsx";
import { type SortableColumn, SortedTable } from "../../parts/table.tsx";
import { Applications } from "../../manage/applications.tsx";
import { beat, groups as known, latestRate, mayHideGroups } from "../../state/live.ts";
import { useAddress } from "../../state/route.ts";
import { type GroupView, groupViews, mayMissGroups, whyGroupsAreMissing } from "../../state/view.ts";
import { groupRateSeries } from "../../../history/series_names.ts";

const tones: Readonly<Record<string, Tone>> = { Stable: "good", Empty: "plain", Dead: "bad" };

export function GroupState({ state }: { state: string }) {
  return <Chip tone={tones[state] ?? "warn"}>{state.replace(/(?<=[a-z])(?=[A-Z])/g, " ")}</Chip>;
}

const columns: readonly SortableColumn<GroupView>[] = [
  {
    id: "name",
    head: "Group",
    value: ({ groupId }) => groupId,
    cell: ({ groupId }) => <GroupLink id={groupId} />,
  },
  { id: "lag", head: "Lag", class: "number", value: ({ lag }) => lag, cell: (group) => lagText(group) },
  { id: "state", head: "State", value: ({ state }) => state, cell: GroupState },
  { id: "type", head: "Type", value: ({ type }) => type },
  { id: "members", head: "Members", class: "number", value: ({ members }) => members.length },
  {
    id: "topics",
    head: "Topics",
    class: "number",
    value: ({ topics }) => topics.length,
    // The offsets of the group may not have been read yet.
    cell: ({ topics, isLagComplete }) => count(topics.length > 0 || isLagComplete ? topics.length : null),
  },
  {
    id: "out",
    head: "Consumes",
    class: "number",
    value: ({ groupId }) => latestRate(groupRateSeries(groupId)),
    cell: ({ groupId }) => rate(latestRate(groupRateSeries(groupId))),
  },
  { id: "coordinator", head: "Coordinator", class: "number", value: ({ coordinator }) => coordinator },
];

export function Groups() {
  beat.value;
  const filter = useAddress("find");
  const all = groupViews.value;
  const shown = all.filter(({ groupId }) => groupId.toLowerCase().includes(filter.value.toLowerCase()));
  return (
    <>
      <PageHead
        title="Groups"
        lead={`${plural(all.length, "group")}. Lag is how many records a group still has to read.`}
      />
      <div class="stack">
        {mayMissGroups.value && <Note>Groups may be missing: {whyGroupsAreMissing.value}.</Note>}
        {mayHideGroups.value && <Note>The list has only the groups that you are authorized to see.</Note>}
        {all.some(({ mayHideTopics }) => mayHideTopics) && (
          <Note>The lag covers only the topics that you are authorized to see.</Note>
        )}
        {all.length > 0 && (
          <TextField label="Find" type="search" value={filter} placeholder="part of a name" />
        )}
        <Panel flush>
          {all.length === 0
            ? (
              <Empty
                title={known.value === null
                  ? "Loading"
                  : mayMissGroups.value
                  ? "Groups are unavailable"
                  : mayHideGroups.value
                  ? "No groups that you may see"
                  : "No groups yet"}
              >
                <p>
                  Consumers of one group share the partitions of a topic. This command starts a group at the
                  first record:
                </p>
                <pre>sluice consume greetings --group my-group --from start</pre>
              </Empty>
            )
            : shown.length === 0
            ? <Empty title="No group matches" />
            : (
              <SortedTable
                label="Groups"
                rows={shown}
                keyOf={({ groupId }) => groupId}
                columns={columns}
                order="-lag"
              />
            )}
        </Panel>
        <Applications />
      </div>
    </>
  );
}
