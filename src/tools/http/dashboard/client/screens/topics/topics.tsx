/** @jsxImportSource preact */
/** The Topics screen: the list of all topics. */

import { useSignal } from "@preact/signals";
import type { OutputOf } from "../../../../../admin/operation.ts";
import type { listDeletedTopics } from "../../../../../admin/topics/deleted.ts";
import type { listTopics } from "../../../../../admin/topics/describe.ts";
import { applicationOf, applicationsAmong } from "../../../../../../common/core/topic_names.ts";
import { useResponse } from "../../state/response.ts";
import { type Retention, retentionText } from "../../words.ts";
import { Chip, Empty, PageHead, Panel, topicLink } from "../../parts/basics.tsx";
import { Check, TextField } from "../../parts/fields.tsx";
import { type Column, List, ListPanel } from "../../parts/table.tsx";
import { bytes, compact, plural, rate, timestamp, UNKNOWN } from "../../format.ts";
import { latestRate, layout } from "../../state/live.ts";
import { goTo, hrefOf, useAddress, useAddressFlag } from "../../state/route.ts";
import {
  countsOf,
  isClusterHidden,
  isUnknown,
  type TopicView,
  topicViews,
  withInternal,
} from "../../state/view.ts";
import { OperationButton } from "../../parts/operation.tsx";
import { FirstRecord } from "../first_record.tsx";

const RETENTIONS_MS = 10_000;
const RETENTIONS_MS_PER_TOPIC = 20;

/**
 * Loads the retention configs of all topics, or of the topic `only`, by name. Topics whose configs the user may not see
 * are missing.
 */
export function useRetentions(only?: string): ReadonlyMap<string, Retention> {
  const query = new URLSearchParams({ internal: "true", retention: "true", ...only && { name: only } });
  const { response } = useResponse<OutputOf<typeof listTopics>>(`/topics?${query}`, {
    everyMs: RETENTIONS_MS + (only === undefined ? RETENTIONS_MS_PER_TOPIC * topicViews.value.length : 0),
    after: only === undefined ? topicViews.value.length : layout.value?.version,
  });
  return new Map(response?.topics.flatMap(({ name, retention }) => retention ? [[name, retention]] : []));
}

type Row = TopicView & { readonly retention: Retention | undefined };

function keptMs({ retention }: Row): number {
  if (retention === undefined) return -1;
  return retention.cleanupPolicy.includes("delete") && Number(retention.ms) >= 0
    ? Number(retention.ms)
    : Infinity;
}

const columns: readonly Column<Row>[] = [
  { head: "Topic", cell: ({ name }) => topicLink(name) },
  { head: "Partitions", number: ({ partitions }) => partitions.length },
  { head: "Replicas", number: "replication" },
  { head: "Records, at most", number: "records", format: compact },
  { head: "Size", number: "sizeBytes", format: bytes },
  { head: "In", number: ({ name }) => latestRate(`in:${name}`), format: rate },
  {
    head: "Retention",
    class: "number",
    value: keptMs,
    cell: ({ retention }) => retention ? retentionText(retention) : UNKNOWN,
  },
  { head: "Cleanup", cell: ({ retention }) => retention?.cleanupPolicy ?? UNKNOWN },
  {
    head: "Health",
    value: ({ partitions }) => -partitions.filter(({ health }) => health !== "well").length,
    cell: (topic) => <TopicHealth topic={topic} />,
  },
];

/** The health of a topic's partitions in one word. */
export function TopicHealth(
  { topic: { partitions, isInternal } }: { topic: Pick<TopicView, "partitions" | "isInternal"> },
) {
  if (isUnknown.value) return <Chip>Unknown</Chip>;
  const { offline, underMinIsr, underReplicated } = countsOf(partitions).totals;
  if (offline > 0) return <Chip tone="bad">{plural(offline, "partition")} offline</Chip>;
  if (underMinIsr > 0) return <Chip tone="bad">{underMinIsr} below min.insync</Chip>;
  if (underReplicated > 0) return <Chip tone="warn">{underReplicated} under-replicated</Chip>;
  const brokers = layout.value?.brokers ?? [];
  const isSingle = !isInternal && brokers.length > 1 &&
    partitions.some(({ replicas }) => replicas.length === 1);
  // Brokers with one host may share their disk, and a second replica would then not help.
  const tone = brokers.some(({ host }) => host !== brokers[0]!.host) ? "warn" : "plain";
  return isSingle ? <Chip tone={tone}>In sync, but one replica</Chip> : <Chip tone="good">In sync</Chip>;
}

function TopicTable({ label, rows }: { label: string; rows: readonly Row[] }) {
  return (
    <List
      label={label}
      rows={rows}
      keyOf="name"
      columns={columns}
      order="Topic"
      isMain
      isFiltered
    />
  );
}

/**
 * The topics that a stream application has created for itself. The list is collapsed by default, and expands during a
 * search.
 */
function ApplicationTopics({ id, rows, isOpen }: { id: string; rows: readonly Row[]; isOpen: boolean }) {
  const isUnfolded = useSignal(false);
  return (
    <details
      class="program-topics"
      open={isOpen}
      onToggle={(event) => isUnfolded.value = event.currentTarget.open}
    >
      <summary>
        {plural(rows.length, "topic")} of the stream application <strong>{id}</strong>{" "}
        <TopicHealth
          topic={{ isInternal: false, partitions: rows.flatMap(({ partitions }) => partitions) }}
        />
      </summary>
      {(isOpen || isUnfolded.value) && (
        <Panel flush>
          <TopicTable label={`Topics of ${id}`} rows={rows} />
        </Panel>
      )}
    </details>
  );
}

function DeletedActions(
  { name, topicId }: { name: string; topicId: string },
) {
  const given = { topic: name, topicId };
  return (
    <div class="row">
      <OperationButton
        label="Undelete"
        title={`Undelete ${name}`}
        operation="undeleteTopic"
        given={given}
        main={["as"]}
      />
      <OperationButton
        label="Purge"
        title={`Purge the deleted ${name}`}
        action="Delete records"
        operation="purgeDeletedTopic"
        given={given}
        confirms={name}
        danger
      />
    </div>
  );
}

function DeletedTopics({ wanted }: { wanted: string }) {
  const { response } = useResponse<OutputOf<typeof listDeletedTopics>>("/deleted-topics");
  const rows = response?.topics.filter(({ name }) => name.toLowerCase().includes(wanted)) ?? [];
  return (
    <ListPanel
      label="Deleted topics"
      rows={rows}
      keyOf="topicId"
      isFiltered
      columns={[
        { head: "Topic", cell: "name" },
        { head: "Deleted", number: "deletedMs", format: timestamp },
        { head: "Kept until", number: "expiresMs", format: timestamp },
        { head: "Partitions kept", cell: (one) => `${one.keptPartitions} of ${one.partitions}` },
        { head: "Size", number: "sizeBytes", format: bytes },
        { head: "Actions", cell: (one) => <DeletedActions {...one} /> },
      ]}
    />
  );
}

export function Topics() {
  const filter = useAddress("find");
  const internal = useAddressFlag("internal");
  const wanted = filter.value.trim().toLowerCase();
  const all = topicViews.value;
  const shown = all.filter(({ name, isInternal }) =>
    (internal.value || !isInternal) && name.toLowerCase().includes(wanted)
  );
  const retentions = useRetentions();
  const applications = applicationsAmong(all.map(({ name }) => name));
  const byApplication = Map.groupBy(
    shown.map((topic) => ({ ...topic, retention: retentions.get(topic.name) })),
    ({ name }) => applicationOf(name, applications),
  );
  const plain = byApplication.get(undefined) ?? [];
  const isEmpty = layout.value !== null && all.every(({ isInternal }) => isInternal) && !internal.value;
  return (
    <>
      <PageHead title="Topics" lead={layout.value && `${withInternal("topic", all)}.`}>
        <OperationButton
          label="Create a topic"
          action="Create"
          look="main-action"
          operation="createTopic"
          // Its only value is the default.
          given={{ rackAwareness: undefined }}
          main={["partitions", "replicationFactor", "configs"]}
          onDone={({ topic }) => goTo(["topics", topic as string])}
        />
        {!isClusterHidden.value && <a class="button" href={hrefOf(["mirrors"])}>Mirrors</a>}
      </PageHead>
      <div class="stack">
        <div class="row end">
          <TextField label="Find" type="search" value={filter} placeholder="part of a name" class="grow" />
          <Check label="Internal topics" value={internal} />
        </div>
        {isEmpty ? <FirstRecord /> : (plain.length > 0 || shown.length === 0) && (
          <Panel flush>
            {shown.length === 0
              ? (
                <Empty title={layout.value === null ? "The topics are unknown" : "No topic matches"}>
                  {!internal.value && (
                    <p class="quiet">Internal topics are searched when "Internal topics" is ticked.</p>
                  )}
                </Empty>
              )
              : <TopicTable label="Topics" rows={plain} />}
          </Panel>
        )}
        {applications.toSorted().filter((id) => byApplication.has(id)).map((id) => (
          <ApplicationTopics key={id} id={id} rows={byApplication.get(id)!} isOpen={wanted !== ""} />
        ))}
        <DeletedTopics wanted={wanted} />
      </div>
    </>
  );
}
