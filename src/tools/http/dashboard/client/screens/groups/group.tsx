/** @jsxImportSource preact */
/**
 * The screen of one consumer, share or streams group: its lag, committed offsets and members, and the buttons that
 * reset or delete it.
 */

import { useSignal } from "@preact/signals";
import { totalLag } from "../../../../../../common/core/lag.ts";
import { visible } from "../../../../../../common/core/text/visible.ts";
import { compact, count, duration, lagText, plural, rate, UNKNOWN } from "../../format.ts";
import { Chip, Empty, Figures, Note, PageHead, Panel } from "../../parts/basics.tsx";
import { Chart, SpanChoice } from "../../parts/chart.tsx";
import { DialogButton } from "../../parts/dialog.tsx";
import { ColumnTable } from "../../parts/table.tsx";
import { beat, groups as known, history, latestRate } from "../../state/live.ts";
import { useGroup } from "../../state/own_object.ts";
import { hrefOf, route } from "../../state/route.ts";
import { type GroupView, whyGroupsAreMissing } from "../../state/view.ts";
import { DeleteGroup, DeleteOffsets, RedriveGroup, ResetGroup } from "./group_reset.tsx";
import { GroupEvents } from "./group_events.tsx";
import { GroupJobs } from "./group_jobs.tsx";
import { GroupStores } from "./group_stores.tsx";
import { GroupTopology } from "./group_topology.tsx";
import { GroupState } from "./groups.tsx";
import { Applications } from "../../manage/applications.tsx";
import { path } from "../../api.ts";
import { useResponse } from "../../state/response.ts";
import { type OutputOf } from "../../../../../admin/operation.ts";
import { type describeGroup } from "../../../../../admin/groups/describe.ts";
import { groupRateSeries } from "../../../history/series_names.ts";
import { inWords } from "../../../../../../common/core/text/durations.ts";

function ownerOf(group: GroupView, topic: string, partition: number): string {
  const owners = group.members.filter(({ assigned }) =>
    assigned.some((one) => one.topic === topic && one.partitions.includes(partition))
  );
  return owners.length > 1 ? plural(owners.length, "member") : owners[0]?.clientId ?? UNKNOWN;
}

/** How often the findings, the events and the ages of the next records are read in a small group, in milliseconds. */
const AGES_MS = 10_000;

type Described = OutputOf<typeof describeGroup>;

function TopicSums({ group, response }: { group: GroupView; response: Described | null }) {
  const lagsByTopic = Map.groupBy(group.lags, (_, index) => group.committed[index]!.topic);
  const described = Map.groupBy(response?.partitions ?? [], ({ topic }) => topic);
  const rows = group.topics.map((topic) => {
    const lags = lagsByTopic.get(topic) ?? [];
    const ages = described.get(topic)?.flatMap(({ lagMs }) => lagMs ?? []) ?? [];
    const ageMs = ages.length === 0 ? null : ages.reduce((most, one) => Math.max(most, one));
    return { topic, partitions: lags.length, ...totalLag({ ...group, lags }), ageMs };
  });
  return (
    <ColumnTable
      label="Lag by topic"
      rows={rows}
      keyOf={({ topic }) => topic}
      columns={[
        { head: "Topic", cell: ({ topic }) => <a href={hrefOf(["topics", topic])}>{topic}</a> },
        { head: "Partitions", class: "number", cell: ({ partitions }) => count(partitions) },
        { head: "Lag", class: "number", cell: (row) => lagText(row) },
        { head: "Behind by", class: "number", cell: ({ lag, ageMs }) => lag === 0 ? "" : duration(ageMs) },
        {
          head: "Consumes",
          class: "number",
          cell: ({ topic }) => rate(latestRate(`out:${topic}>${group.groupId}`)),
        },
      ]}
    />
  );
}

function Offsets(
  { group, response, problem }: { group: GroupView; response: Described | null; problem: string | null },
) {
  const ages = new Map(response?.partitions.map((one) => [`${one.topic}/${one.partition}`, one.lagMs]));
  const rows = group.committed
    .map((place, index) => ({ ...place, end: group.ends[index] ?? null, lag: group.lags[index] ?? null }))
    .sort((a, b) => a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1);
  if (rows.length === 0) {
    return (
      <Empty title="No committed offsets yet">
        <p class="quiet">The group has not committed anything.</p>
      </Empty>
    );
  }
  return (
    <ColumnTable
      label="Offsets"
      rows={rows}
      keyOf={({ topic, partition }) => `${topic}/${partition}`}
      columns={[
        { head: "Topic", cell: ({ topic }) => <a href={hrefOf(["topics", topic])}>{topic}</a> },
        { head: "Partition", class: "number", cell: ({ partition }) => partition },
        { head: "Lag", class: "number", cell: ({ lag }) => count(lag) },
        {
          head: "Behind by",
          class: "number",
          cell: ({ topic, partition, offset, lag }) => {
            if (lag === 0) return "";
            const ageMs = ages.get(`${topic}/${partition}`) || history.ageOf(topic, partition, offset);
            return ageMs !== null ? duration(ageMs) : (response ?? problem) === null ? UNKNOWN : "unknown";
          },
        },
        {
          head: group.type === "share" ? "Start offset" : "Committed offset",
          class: "number",
          cell: ({ offset }) => count(offset),
        },
        { head: "End", class: "number", cell: ({ end }) => count(end) },
        { head: "Member", cell: ({ topic, partition }) => ownerOf(group, topic, partition) },
      ]}
    />
  );
}

function taskColumn(head: string, role: "active" | "standby") {
  const cell = ({ tasks }: GroupView["members"][number]) => visible(tasks?.[role].join(", ") || "none");
  return { head, class: "wrap", cell };
}

function Members({ group: { members, type }, response }: { group: GroupView; response: Described | null }) {
  const heartbeats = new Map(response?.members.map((one) => [one.memberId, one.heartbeatAgeMs]));
  if (members.length === 0) {
    return (
      <Empty title="No members">
        <p class="quiet">
          The committed offsets are kept, and the next member continues from them. You can reset them now.
        </p>
      </Empty>
    );
  }
  return (
    <ColumnTable
      label="Members"
      rows={members}
      keyOf={({ memberId }) => memberId}
      columns={[
        { head: "Client", cell: ({ clientId }) => clientId },
        { head: "Host", cell: ({ host }) => host },
        {
          head: "Last heartbeat",
          cell: ({ memberId }) => {
            const ageMs = heartbeats.get(memberId);
            return ageMs === undefined ? UNKNOWN : `${inWords(ageMs)} ago`;
          },
        },
        ...type === "streams"
          ? [taskColumn("Active tasks", "active"), taskColumn("Standby tasks", "standby")]
          : [],
        {
          head: "Partitions",
          cell: ({ assigned }) =>
            assigned.length === 0
              ? "none"
              : assigned.map(({ topic, partitions }) => (
                <div key={topic}>{topic}: {partitions.join(", ")}</div>
              )),
        },
        {
          head: "Member id",
          class: "wrap",
          cell: ({ memberId }) => <code class="small">{visible(memberId)}</code>,
        },
      ]}
    />
  );
}

function GroupBody({ group }: { group: GroupView }) {
  const { groupId, members, assignor, coordinator } = group;
  const address = `${path("consumer-groups", groupId)}?times=true`;
  const { response, problem } = useResponse<Described>(address, {
    // Each partition with a lag costs a fetch.
    everyMs: AGES_MS + 20 * group.lags.length,
    after: `${group.state} ${members.length} ${group.lag > 0}`,
  });
  const isLagUnknown = response?.findings.some(({ kind }) => kind === "no-offsets") ?? false;
  const throttled = response?.throttledMembers.length ?? 0;
  return (
    <div class="stack">
      {response?.problems?.map((text) => <Note key={text} tone="bad">{text}</Note>)}
      {response?.findings.map(({ text }) => (
        <Note key={text}>{visible(text[0]!.toUpperCase() + text.slice(1))}.</Note>
      ))}
      {throttled > 0 && (
        <Note>
          A quota throttles {plural(throttled, "member")} of this group.{" "}
          <a href="#/access/quotas">See the quotas</a>
        </Note>
      )}
      <Figures
        items={[
          isLagUnknown
            ? { label: "Lag", value: "unknown", tone: "words" }
            : { label: "Lag", value: lagText(group, compact), unit: "records" },
          { label: "Consumes", value: rate(latestRate(groupRateSeries(groupId))) },
          { label: "Members", value: members.length },
          { label: "Assignor", value: assignor === "" ? UNKNOWN : visible(assignor), tone: "words" },
          { label: "Coordinator", value: `Broker ${coordinator}` },
        ]}
      />
      <Panel
        title={group.mayHideTopics
          ? "Lag over the topics that you are authorized to see"
          : "Lag over all partitions"}
        aside={<SpanChoice />}
      >
        <Chart
          title={`Lag of ${groupId}`}
          format={(value) => compact(value)}
          steps="whole"
          lines={[{ series: `lag:${groupId}`, label: "Lag", colour: "--water-2" }]}
        />
      </Panel>
      <Applications only={groupId} />
      <GroupStores groupId={groupId} />
      <GroupTopology group={group} />
      {group.type === "share" && <GroupJobs groupId={groupId} />}
      {group.topics.length > 0 && (
        <Panel title="Topics" flush>
          <TopicSums group={group} response={response} />
        </Panel>
      )}
      <Panel title="Offsets" flush>
        <Offsets group={group} response={response} problem={problem} />
      </Panel>
      <Panel title="Members" flush>
        <Members group={group} response={response} />
      </Panel>
      <GroupEvents events={response?.events} />
    </div>
  );
}

function UnlistedGroup() {
  if (whyGroupsAreMissing.value !== null) {
    return (
      <Empty title="The group is unavailable">
        <p class="quiet">It may exist, but {whyGroupsAreMissing.value}.</p>
      </Empty>
    );
  }
  if (known.value === null) return <Empty title="Loading" />;
  return (
    <Empty title="There is no such group">
      <p class="quiet">
        It may have been deleted, or its offsets may have expired. <a href="#/groups">All groups</a>
      </p>
    </Empty>
  );
}

export function Group() {
  beat.value;
  const [, groupId = ""] = route.value.path;
  const dialog = useSignal<"reset" | "delete" | null>(null);
  const group = useGroup(groupId);
  const crumb = { label: "Groups", href: "#/groups" };
  if (group === undefined) {
    return (
      <>
        <PageHead title={groupId} crumb={crumb} />
        <div class="stack">
          <Panel>
            <UnlistedGroup />
          </Panel>
          <Applications only={groupId} />
        </div>
      </>
    );
  }
  const close = () => dialog.value = null;
  const hasMembers = group.members.length > 0;
  const lead = (
    <span class="row">
      <GroupState state={group.state} />
      {group.type === "share" && <Chip tone="plain">Share group</Chip>}
      {group.type === "streams" && <Chip tone="plain">Streams group</Chip>}
      {hasMembers && <span class="small">Its offsets can be reset when it has no members.</span>}
    </span>
  );
  return (
    <>
      <PageHead title={groupId} crumb={crumb} lead={lead}>
        {group.type === "share" && (
          <DialogButton label="Redrive dead letters">
            {(close) => <RedriveGroup group={group} onClose={close} />}
          </DialogButton>
        )}
        <button
          type="button"
          class="button changes"
          disabled={hasMembers}
          onClick={() => dialog.value = "reset"}
        >
          Reset offsets
        </button>
        {group.topics.length > 0 && (
          <DialogButton label="Remove offsets of a topic">
            {(close) => <DeleteOffsets group={group} onClose={close} />}
          </DialogButton>
        )}
        <button
          type="button"
          class="button changes danger"
          disabled={hasMembers}
          onClick={() => dialog.value = "delete"}
        >
          Delete
        </button>
      </PageHead>
      {dialog.value === "reset" && <ResetGroup group={group} onClose={close} />}
      {dialog.value === "delete" && <DeleteGroup group={group} onClose={close} />}
      <GroupBody group={group} />
    </>
  );
}
