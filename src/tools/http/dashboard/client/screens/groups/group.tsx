/** @jsxImportSource preact */
/**
 * The screen of one consumer, share or streams group: its lag, committed offsets and members, and the buttons that
 * reset or delete it.
 */

import type { describeGroup } from "../../../../../admin/groups/describe.ts";
import type { OutputOf } from "../../../../../admin/operation.ts";
import { totalLag } from "../../../../../../common/core/lag.ts";
import { inWords } from "../../../../../../common/core/text/durations.ts";
import { plainNumber } from "../../../../../../common/core/text/exact_json.ts";
import { eventDetails } from "../../../../../../common/core/text/group_events.ts";
import { visible } from "../../../../../../common/core/text/visible.ts";
import { applicationOf } from "../../../../../../common/core/topic_names.ts";
import { groupRateSeries } from "../../../history/series_names.ts";
import { path } from "../../api.ts";
import { bytes, compact, duration, lagText, plural, rate, UNKNOWN } from "../../format.ts";
import { Applications } from "../../manage/applications.tsx";
import { Chip, Empty, Figures, Loaded, Note, PageHead, Panel, topicLink } from "../../parts/basics.tsx";
import { Chart, SpanChoice } from "../../parts/chart.tsx";
import { DeleteButton, OperationButton } from "../../parts/operation.tsx";
import { type Column, List, ListPanel } from "../../parts/table.tsx";
import { groups as known, latestRate } from "../../state/live.ts";
import { useResponse } from "../../state/response.ts";
import { hrefOf, route } from "../../state/route.ts";
import {
  type GroupView,
  groupViews,
  lacksOffsetsIn,
  topicViews,
  whyGroupsAreMissing,
} from "../../state/view.ts";
import { DeadJobs, GroupJobs, RedriveButton } from "./group_jobs.tsx";
import { GroupState, LAG_COLUMN } from "./groups.tsx";

/** How often a small group is described, in milliseconds. Each partition with a lag costs a fetch. */
const REFRESH = { everyMs: 3_000, perPartitionMs: 20 };

type Described = OutputOf<typeof describeGroup>;
type Member = Described["members"][number];

const BEHIND_COLUMN = {
  head: "Behind by",
  class: "number",
  value: "lagMs",
  cell: ({ lag, lagMs = null }: { lag: number | null; lagMs?: number | null | undefined }) =>
    lag === 0 ? "" : lagMs === null ? "unknown" : duration(lagMs),
} as const;

/** Many clients keep their library's default id, so the end of the member id tells them apart. */
function nameOf({ clientId, groupInstanceId, memberId }: Member, members: readonly Member[]): string {
  const isShared = members.some((one) => one.clientId === clientId && one.memberId !== memberId);
  return isShared ? `${clientId} (${groupInstanceId ?? memberId.slice(-6)})` : clientId;
}

const lacksOffsets = ({ findings }: Described) => findings.some(({ kind }) => kind === "no-offsets");

function TopicSums({ group }: { group: Described }) {
  const rows = [...Map.groupBy(group.partitions, ({ topic }) => topic)].map(([topic, partitions]) => {
    const ages = partitions.flatMap(({ lagMs }) => lagMs ?? []);
    const committed = partitions.filter(({ committedOffset }) => committedOffset !== null);
    const lacksAny = lacksOffsets(group) && lacksOffsetsIn(topic, committed.length);
    return {
      topic,
      type: group.protocolType,
      partitions: partitions.length,
      lacksOffsets: lacksAny,
      ...totalLag({ lags: partitions.map(({ lag }) => lag), lacksOffsets: lacksAny }),
      lagMs: ages.length === 0 || lacksAny ? null : ages.reduce((most, one) => Math.max(most, one)),
    };
  });
  return (
    <ListPanel
      label="Lag by topic"
      title="Topics"
      rows={rows}
      keyOf="topic"
      columns={[
        { head: "Topic", cell: ({ topic }) => topicLink(topic) },
        { head: "Partitions", number: "partitions" },
        LAG_COLUMN,
        BEHIND_COLUMN,
        {
          head: "Consumes",
          number: ({ topic }) => latestRate(`out:${topic}>${group.groupId}`),
          format: rate,
        },
      ]}
    />
  );
}

function Offsets({ group: { partitions, members, protocolType } }: { group: Described }) {
  const ownerOf = ({ topic, partition }: Described["partitions"][number]) => {
    const owners = members.filter(({ assigned }) =>
      assigned?.some((one) => one.topic === topic && one.partitions.includes(partition))
    );
    return owners.length > 1
      ? plural(owners.length, "member")
      : owners[0]
      ? nameOf(owners[0], members)
      : UNKNOWN;
  };
  return (
    <ListPanel
      label="Offsets"
      rows={partitions.map((one) => {
        const lacksOffsets = protocolType !== "share" && one.committedOffset === null && Boolean(one.lag);
        return { ...one, lacksOffsets, lagMs: lacksOffsets ? null : one.lagMs };
      })}
      keyOf={({ topic, partition }) => `${topic}/${partition}`}
      empty="No committed offsets yet"
      columns={[
        { head: "Topic", cell: ({ topic }) => topicLink(topic) },
        { head: "Partition", number: "partition", format: String },
        {
          head: "Lag",
          class: "number",
          value: "lag",
          cell: (row) => lagText({ ...row, isLagComplete: true, type: protocolType }),
        },
        BEHIND_COLUMN,
        {
          head: protocolType === "share" ? "Start offset" : "Committed offset",
          number: ({ committedOffset }) => Number(plainNumber(committedOffset ?? -1)),
        },
        { head: "End", number: "endOffset" },
        { head: "Member", cell: ownerOf },
      ]}
    />
  );
}

function taskColumn(head: string, role: "active" | "standby"): Column<Member> {
  return { head, class: "wrap", cell: ({ tasks }) => tasks?.[role].join(", ") || "none" };
}

function Members({ group: { members } }: { group: Described }) {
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
    <List
      label="Members"
      rows={members}
      keyOf="memberId"
      columns={[
        { head: "Client", cell: (member) => nameOf(member, members) },
        { head: "Host", cell: "host" },
        {
          head: "Last heartbeat",
          value: "heartbeatAgeMs",
          cell: ({ heartbeatAgeMs }) =>
            heartbeatAgeMs === undefined ? UNKNOWN : `${inWords(heartbeatAgeMs)} ago`,
        },
        ...members.some(({ tasks }) => tasks)
          ? [taskColumn("Active tasks", "active"), taskColumn("Standby tasks", "standby")]
          : [],
        {
          head: "Partitions",
          cell: ({ assigned }) =>
            assigned?.length
              ? assigned.map(({ topic, partitions }) => (
                <div key={topic}>{topic}: {partitions.join(", ")}</div>
              ))
              : "none",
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

/** The recent rebalances, membership changes and refusals, newest first. */
function GroupEvents({ events = [] }: { events: Described["events"] }) {
  return (
    <ListPanel
      label="Recent events"
      rows={events.map((event, index) => ({ ...event, index })).reverse()}
      keyOf={({ index }) => String(index)}
      columns={[
        { head: "When", value: "ageMs", cell: ({ ageMs }) => `${inWords(ageMs)} ago` },
        { head: "Event", cell: "kind" },
        { head: "Details", class: "wrap", cell: (event) => visible(eventDetails(event)) },
      ]}
    />
  );
}

/** The state stores of a stream application, found by their changelog topics. Shows nothing for other groups. */
function GroupStores({ groupId }: { groupId: string }) {
  const ids = groupViews.value.map((one) => one.groupId).sort((a, b) => b.length - a.length);
  const stores = topicViews.value.flatMap((topic) => {
    const store = /^-(.+)-changelog$/.exec(topic.name.slice(groupId.length))?.[1];
    return store !== undefined && applicationOf(topic.name, ids) === groupId ? { ...topic, store } : [];
  });
  return (
    <ListPanel
      label="Stores"
      rows={stores}
      keyOf="store"
      columns={[
        { head: "Store", cell: ({ name, store }) => <a href={hrefOf(["topics", name])}>{store}</a> },
        { head: "Changes", number: ({ name }) => latestRate(`in:${name}`), format: rate },
        { head: "Changelog", number: "sizeBytes", format: bytes },
        { head: "Partitions", number: ({ partitions }) => partitions.length },
      ]}
    />
  );
}

function GroupBody({ group, listed }: { group: Described; listed: GroupView }) {
  const { groupId, members, protocol, coordinator, throttledMembers } = group;
  return (
    <>
      {group.problems?.map((text) => <Note key={text} tone="bad">{text}</Note>)}
      {group.findings.map(({ text }) => (
        <Note key={text}>{`${text[0]!.toUpperCase()}${text.slice(1)}.`}</Note>
      ))}
      {throttledMembers.length > 0 && (
        <Note>
          A quota throttles {plural(throttledMembers.length, "member")} of this group.{" "}
          <a href="#/access/quotas">See the quotas</a>
        </Note>
      )}
      <Figures
        items={[
          lacksOffsets(group) ? { label: "Lag", value: "unknown", tone: "words" } : {
            label: "Lag",
            value: lagText({ ...group, type: listed.type }),
            unit: group.lag === 1 ? "record" : "records",
          },
          { label: "Consumes", value: rate(latestRate(groupRateSeries(groupId))) },
          { label: "Members", value: members.length },
          { label: "Assignor", value: protocol === "" ? UNKNOWN : visible(protocol), tone: "words" },
          { label: "Coordinator", value: `Broker ${coordinator}` },
        ]}
      />
      {!lacksOffsets(group) && (
        <Panel
          title={listed.mayHideTopics
            ? "Lag over the topics that you are authorized to see"
            : "Lag over all partitions"}
          aside={<SpanChoice />}
        >
          <Chart
            title={`Lag of ${groupId}`}
            format={compact}
            steps="whole"
            lines={[{
              series: `lag:${groupId}`,
              label: listed.type === "share" ? "Lag, at most" : "Lag",
              colour: "--water-2",
            }]}
          />
        </Panel>
      )}
      <Applications only={groupId} />
      <GroupStores groupId={groupId} />
      {group.topology && (
        <Panel title="Topology">
          <pre>{group.topology}</pre>
        </Panel>
      )}
      {listed.type === "share" && <GroupJobs groupId={groupId} />}
      <TopicSums group={group} />
      <Offsets group={group} />
      <Panel title="Members" flush>
        <Members group={group} />
      </Panel>
      <GroupEvents events={group.events} />
    </>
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
        It was deleted, its offsets have expired, or you may not see it. <a href="#/groups">All groups</a>
      </p>
    </Empty>
  );
}

export function Group() {
  const [, groupId = ""] = route.value.path;
  const group = groupViews.value.find((one) => one.groupId === groupId);
  const described = useResponse<Described>(group ? `${path("consumer-groups", groupId)}?times=true` : null, {
    everyMs: REFRESH.everyMs + REFRESH.perPartitionMs * (group?.lags.length ?? 0),
    after: `${group?.state} ${group?.members.length}`,
  });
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
  const given = { group: groupId };
  const hasMembers = group.members.length > 0;
  const lead = (
    <span class="row">
      <GroupState state={group.state} />
      {group.type === "share" && <Chip tone="plain">Share group</Chip>}
      {group.type === "share" && <DeadJobs groupId={groupId} />}
      {group.type === "streams" && <Chip tone="plain">Streams group</Chip>}
      {hasMembers && <span class="small">Its offsets can be reset when it has no members.</span>}
    </span>
  );
  return (
    <>
      <PageHead title={groupId} crumb={crumb} lead={lead}>
        {group.type === "share" && <RedriveButton label="Redrive dead-letter records" groupId={groupId} />}
        <OperationButton
          label="Reset offsets"
          title={`Reset the offsets of ${groupId}`}
          action="Reset"
          operation="resetGroup"
          given={{ ...given, share: group.type === "share" }}
          // Without offsets, the group has no topics that a reset could cover by default.
          initial={group.topics.length === 0 ? { topics: [{}] } : {}}
          main={["to", "shift", "topics"]}
          anyOf={["to", "shift", "offsets"]}
          confirms={groupId}
          disabled={hasMembers}
          danger
        />
        {group.topics.length > 0 && (
          <OperationButton
            label="Remove offsets of a topic"
            title={`Remove offsets of ${groupId}`}
            action="Remove offsets"
            operation="deleteGroupOffsets"
            given={given}
            initial={{ topic: group.topics[0]! }}
            main={["partitions"]}
            confirms={groupId}
            danger
          />
        )}
        <DeleteButton
          name={groupId}
          operation="deleteGroup"
          given={given}
          list="groups"
          disabled={hasMembers}
        />
      </PageHead>
      <div class="stack">
        <Loaded of={described}>{(response) => <GroupBody group={response} listed={group} />}</Loaded>
      </div>
    </>
  );
}
