/** @jsxImportSource preact */
/** All consumer groups. */

import { lagText, plural, rate } from "../../format.ts";
import { Chip, Empty, groupLink, Note, PageHead, Panel, type Tone } from "../../parts/basics.tsx";
import { type Column, List } from "../../parts/table.tsx";
import { Applications } from "../../manage/applications.tsx";
import { groups as known, latestRate, mayHideGroups } from "../../state/live.ts";
import { bootstrap, exampleTopic } from "../first_record.tsx";
import { type GroupView, groupViews, mayMissGroups, whyGroupsAreMissing } from "../../state/view.ts";
import { groupRateSeries } from "../../../history/series_names.ts";
import { DeadJobs } from "./group_jobs.tsx";

const tones: Readonly<Record<string, Tone>> = { Stable: "good", Empty: "plain", Dead: "bad" };

export function GroupState({ state }: { state: string }) {
  return <Chip tone={tones[state] ?? "warn"}>{state.replace(/(?<=[a-z])(?=[A-Z])/g, " ")}</Chip>;
}

export const LAG_COLUMN = {
  head: "Lag",
  class: "number",
  value: ({ lag, lacksOffsets }: Parameters<typeof lagText>[0]) => lacksOffsets ? null : lag,
  cell: lagText,
};

const columns: readonly Column<GroupView>[] = [
  { head: "Group", cell: ({ groupId }) => groupLink(groupId) },
  LAG_COLUMN,
  {
    head: "State",
    value: "state",
    cell: (group) => (
      <span class="row">
        {GroupState(group)}
        {group.type === "share" && <DeadJobs groupId={group.groupId} />}
      </span>
    ),
  },
  { head: "Type", cell: "type" },
  { head: "Members", number: ({ members }) => members.length },
  // The offsets of the group may not have been read yet.
  {
    head: "Topics",
    number: ({ topics, isLagComplete }) => topics.length > 0 || isLagComplete ? topics.length : null,
  },
  { head: "Consumes", number: ({ groupId }) => latestRate(groupRateSeries(groupId)), format: rate },
  { head: "Coordinator", number: "coordinator", format: String },
];

export function Groups() {
  const all = groupViews.value;
  const isUnknown = all.length === 0 && (known.value === null || mayMissGroups.value);
  const amount = isUnknown ? "" : `${mayMissGroups.value ? "At least " : ""}${plural(all.length, "group")}. `;
  return (
    <>
      <PageHead
        title="Groups"
        lead={`${amount}Lag is how many records a group still has to read.`}
      />
      <div class="stack">
        {mayMissGroups.value && <Note>Groups may be missing: {whyGroupsAreMissing.value}.</Note>}
        {mayHideGroups.value && <Note>The list has only the groups that you are authorized to see.</Note>}
        {all.some(({ mayHideTopics }) => mayHideTopics) && (
          <Note>The lag covers only the topics that you are authorized to see.</Note>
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
                <pre>{`sluice consume ${exampleTopic()} --group GROUP --from start${bootstrap().option}`}</pre>
              </Empty>
            )
            : (
              <List
                label="Groups"
                rows={all}
                keyOf="groupId"
                columns={columns}
                order="-Lag"
                isMain
              />
            )}
        </Panel>
        <Applications />
      </div>
    </>
  );
}
