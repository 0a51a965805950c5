/** @jsxImportSource preact */
/** The state of the cluster at a glance. */

import { Chart, type ChartProps, SpanChoice } from "../parts/chart.tsx";
import { Bar, Chip, Empty, Figures, groupLink, PageHead, Panel, topicLink } from "../parts/basics.tsx";
import { List, ListPanel } from "../parts/table.tsx";
import {
  byteRate,
  bytes,
  compact,
  count,
  duration,
  lagText,
  plural,
  rate,
  totalBytes,
  UNKNOWN,
} from "../format.ts";
import { findings } from "../state/findings.ts";
import { groups, latestRate, layout, mayHideGroups, pulse } from "../state/live.ts";
import {
  brokerViews,
  groupViews,
  isClusterHidden,
  isStale,
  isUnknown,
  mayMissGroups,
  partitionShapes,
  topicShapes,
  topicViews,
  troubles,
  withInternal,
} from "../state/view.ts";
import { FirstRecord } from "./first_record.tsx";
import { LAG_COLUMN } from "./groups/groups.tsx";
import { OpenTransactions } from "./open_transactions.tsx";

/** The length of the lists of topics and groups. */
const TOP_ROWS = 6;

function Headline() {
  const list = troubles.value;
  const brokers = brokerViews.value;
  if (isUnknown.value) return <>The state of the cluster is unknown.</>;
  const moving = partitionShapes.value.filter(({ adding }) => adding !== undefined).length;
  const moves = moving > 0 && (
    <a href="#/brokers">{plural(moving, "partition is", "partitions are")} being reassigned.</a>
  );
  if (list.length === 0) {
    const word = brokers.length === 1 ? "The broker is online" : `All ${brokers.length} brokers are online`;
    const partitions = topicShapes.value.flatMap(({ isInternal, partitions }) =>
      partitions.map(() => ({ isInternal }))
    );
    const inSync = `; ${withInternal("partition", partitions)}, every replica in sync`;
    return <>{word}{partitions.length > 0 && inSync}. {moves}</>;
  }
  return (
    <span class="row">
      {list.map(({ tone, text, href }) => (
        <a key={text} href={href}>
          <Chip tone={tone}>{text}</Chip>
        </a>
      ))}
      {moves}
    </span>
  );
}

function Totals() {
  const { value: now } = pulse;
  const topics = topicViews.value;
  const serving = brokerViews.value.filter(({ isFenced }) => !isFenced).length;
  const brokers = brokerViews.value.length;
  const lag = groupViews.value.reduce((sum, group) => sum + (group.lacksOffsets ? 0 : group.lag), 0);
  const isLagComplete = groups.value !== null && !mayMissGroups.value && !mayHideGroups.value &&
    groupViews.value.every((group) => group.isLagComplete);
  const hasJobs = groupViews.value.some((group) => group.type === "share" && group.lag > 0);
  return (
    <Figures
      items={[
        {
          label: "Brokers online",
          value: isUnknown.value || isStale.value ? UNKNOWN : serving,
          unit: `of ${brokers}`,
          tone: serving < brokers ? "warn" : undefined,
        },
        { label: "Records in", value: rate(latestRate("in")) },
        { label: "Records consumed", value: rate(groups.value?.length === 0 ? 0 : latestRate("out")) },
        {
          label: mayHideGroups.value ? "Lag of the groups you may see" : "Lag of all groups",
          value: lagText({ lag, isLagComplete, type: hasJobs ? "share" : "consumer" }, compact),
        },
        {
          label: "Size per replica",
          value: totalBytes(topics.flatMap(({ partitions }) => partitions.map(({ sizeBytes }) => sizeBytes))),
        },
        ...now?.load ? [{ label: "Node connections", value: count(now.load.connections) }] : [],
      ]}
    />
  );
}

/** The problems and notes that `sluice doctor` would print. */
function Findings() {
  return (
    <ListPanel
      aside="as in sluice doctor"
      label="Findings"
      rows={findings.value ?? []}
      keyOf={({ check, detail }) => check + detail}
      columns={[
        {
          head: "Status",
          cell: ({ status }) => status === "wrong" ? <Chip tone="bad">Problem</Chip> : <Chip>Note</Chip>,
        },
        { head: "Check", class: "wrap", cell: "check" },
        { head: "Detail", class: "wrap", cell: "detail" },
      ]}
    />
  );
}

/** The topics that currently receive the most records. */
function BusyTopics() {
  const topics = topicViews.value
    .filter(({ isInternal }) => !isInternal)
    .map((topic) => ({ ...topic, now: latestRate(`in:${topic.name}`) }))
    .sort((a, b) => (b.now ?? 0) - (a.now ?? 0) || b.sizeBytes - a.sizeBytes)
    .slice(0, TOP_ROWS);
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
      keyOf="name"
      columns={[
        { head: "Topic", class: "wrap", cell: ({ name }) => topicLink(name) },
        { head: "Records in", number: "now", format: rate },
        {
          head: "Share of the busiest",
          class: "bar-cell",
          isHeadHidden: true,
          cell: ({ now }) =>
            now !== null && (
              <Bar share={now / most} label={`${Math.round(now / most * 100)} % of the busiest`} />
            ),
        },
        { head: "Size", number: "sizeBytes", format: bytes },
      ]}
    />
  );
}

function Lagging() {
  if (groups.value === null && !mayMissGroups.value) return <Empty title="Loading" />;
  const lagging = groupViews.value.toSorted((a, b) => b.lag - a.lag).slice(0, TOP_ROWS);
  if (lagging.length === 0) {
    return (
      <Empty
        title={mayMissGroups.value
          ? "Groups are unavailable"
          : mayHideGroups.value
          ? "No groups that you may see"
          : "No consumer groups"}
      >
        <p class="quiet">A group appears when its first member joins or commits an offset.</p>
      </Empty>
    );
  }
  return (
    <List
      label="Groups by lag"
      rows={lagging}
      keyOf="groupId"
      columns={[
        { head: "Group", class: "wrap", cell: ({ groupId }) => groupLink(groupId) },
        LAG_COLUMN,
        { head: "State", cell: "state" },
        { head: "Members", number: ({ members }) => members.length },
      ]}
    />
  );
}

/** The request rates and resource use of the node that serves the page. */
function NodePanel() {
  const load = pulse.value?.load ?? null;
  if (load === null) return null;
  const nodeId = layout.value?.nodeId;
  const cost = `up ${duration(load.uptimeMs)}, ${Math.round(load.cpuPercent)} % of a core, ` +
    `${bytes(load.residentBytes)} of memory, maximum event loop delay ${duration(load.maxLoopDelayMs)}`;
  return (
    <ListPanel
      aside={cost}
      label={`Requests to broker ${nodeId}`}
      rows={load.apis}
      order="-Requests"
      empty="No recent requests"
      keyOf="name"
      columns={[
        { head: "API", cell: "name" },
        { head: "Requests", number: "requestsPerSecond", format: rate },
        { head: "Errors", number: "errorsPerSecond", format: rate },
        { head: "p50", number: "p50Ms", format: duration },
        { head: "p95", number: "p95Ms", format: duration },
        { head: "p99", number: "p99Ms", format: duration },
      ]}
    />
  );
}

interface Shown extends ChartProps {
  /** Returns the caption beside the chart's title, given the id of the node that serves the page. */
  aside(node: number | string): string;
}

const latencyChart = (api: "Produce" | "Fetch", aside: Shown["aside"]): Shown => ({
  title: `${api} latency`,
  aside,
  format: duration,
  filled: false,
  lines: [
    { series: `${api.toLowerCase()}P50`, label: "p50", colour: "--water" },
    { series: `${api.toLowerCase()}P99`, label: "p99", colour: "--gold" },
  ],
});

const charts: readonly Shown[] = [
  {
    title: "Records per second",
    aside: () => isClusterHidden.value ? "the topics that you may see" : "whole cluster",
    format: rate,
    lines: [
      { series: "in", label: "Produced", colour: "--water" },
      { series: "out", label: "Consumed by group members", colour: "--water-2" },
    ],
  },
  {
    title: "Bytes per second",
    aside: (node) => `broker ${node}`,
    format: byteRate,
    steps: "binary",
    lines: [
      { series: "bytesIn", label: "In", colour: "--water" },
      { series: "bytesOut", label: "Out", colour: "--water-2" },
    ],
  },
  latencyChart("Produce", (node) => `broker ${node}`),
  latencyChart("Fetch", (node) => `broker ${node}, including the wait for records`),
];

export function Overview() {
  const isEmpty = layout.value !== null && topicViews.value.every(({ isInternal }) => isInternal);
  // The first chart is always shown. The other charts describe the node that serves the page. They are hidden if the
  // page comes from `sluice dashboard` instead of a node, or if the user may not describe the quorum.
  const hasNode = layout.value?.nodeId !== -1 && pulse.value?.isQuorumHidden !== true;
  const node = layout.value?.nodeId ?? UNKNOWN;
  return (
    <>
      <PageHead title="Overview" lead={<Headline />}>
        <SpanChoice />
      </PageHead>
      <div class="stack">
        <Totals />
        <Findings />
        {isEmpty && <FirstRecord />}
        <OpenTransactions />
        <div class="grid">
          {charts.slice(0, hasNode ? undefined : 1).map(({ aside, ...chart }) => (
            <Panel key={chart.title} title={chart.title} aside={aside(node)}>
              <Chart {...chart} />
            </Panel>
          ))}
          <Panel title="Busiest topics" flush aside={<a href="#/topics">all topics</a>}>
            <BusyTopics />
          </Panel>
          <Panel title="Groups by lag" flush aside={<a href="#/groups">all groups</a>}>
            <Lagging />
          </Panel>
        </div>
        {hasNode && <NodePanel />}
      </div>
    </>
  );
}
