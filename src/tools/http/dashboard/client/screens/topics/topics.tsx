/** @jsxImportSource preact */
/** The Topics screen: the list of all topics. */

import { useSignal } from "@preact/signals";
import type { OutputOf } from "../../../../../admin/operation.ts";
import type { listTopics } from "../../../../../admin/topics/describe.ts";
import { applicationOf, applicationsAmong } from "../../../../../../common/core/topic_names.ts";
import { useResponse } from "../../state/response.ts";
import { type Retention, retentionText } from "../../words.ts";
import { Chip, Empty, PageHead, Panel } from "../../parts/basics.tsx";
import { Check, TextField } from "../../parts/fields.tsx";
import { type SortableColumn, SortedTable } from "../../parts/table.tsx";
import { bytes, compact, plural, rate, UNKNOWN } from "../../format.ts";
import { beat, latestRate, layout } from "../../state/live.ts";
import { hrefOf, useAddress, useAddressFlag, visits } from "../../state/route.ts";
import { type TopicView, topicViews, withInternal } from "../../state/view.ts";
import { CreateTopic } from "./topic_create.tsx";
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
    after: only === undefined ? topicViews.value.length : visits.value,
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

const columns: readonly SortableColumn<Row>[] = [
  {
    id: "name",
    head: "Topic",
    value: ({ name }) => name,
    cell: ({ name }) => <a href={hrefOf(["topics", name])}>{name}</a>,
  },
  { id: "partitions", head: "Partitions", class: "number", value: ({ partitions }) => partitions.length },
  { id: "replication", head: "Replicas", class: "number", value: ({ replication }) => replication },
  {
    id: "records",
    head: "Records, at most",
    class: "number",
    value: ({ records }) => records,
    cell: ({ records }) => compact(records),
  },
  {
    id: "size",
    head: "Size",
    class: "number",
    value: ({ sizeBytes }) => sizeBytes,
    cell: ({ sizeBytes }) => bytes(sizeBytes),
  },
  {
    id: "in",
    head: "In",
    class: "number",
    value: ({ name }) => latestRate(`in:${name}`),
    cell: ({ name }) => rate(latestRate(`in:${name}`)),
  },
  {
    id: "retention",
    head: "Retention",
    class: "number",
    value: keptMs,
    cell: ({ retention }) => retention ? retentionText(retention) : UNKNOWN,
  },
  { id: "cleanup", head: "Cleanup", value: ({ retention }) => retention?.cleanupPolicy ?? UNKNOWN },
  {
    id: "health",
    head: "Health",
    value: ({ partitions }) => partitions.filter(({ health }) => health === "well").length,
    cell: (topic) => <TopicHealth topic={topic} />,
  },
];

/** The health of a topic's partitions in one word. */
export function TopicHealth(
  { topic: { partitions, isInternal } }: { topic: Pick<TopicView, "partitions" | "isInternal"> },
) {
  const number = (health: string) => partitions.filter((one) => one.health === health).length;
  const offline = number("offline");
  if (offline > 0) return <Chip tone="bad">{plural(offline, "partition")} offline</Chip>;
  const few = number("under-min-isr");
  if (few > 0) return <Chip tone="bad">{few} below min.insync</Chip>;
  const under = number("under-replicated");
  if (under > 0) return <Chip tone="warn">{under} under-replicated</Chip>;
  const brokers = layout.value?.brokers ?? [];
  const isSingle = !isInternal && brokers.length > 1 &&
    partitions.some(({ replicas }) => replicas.length === 1);
  // Brokers with one host may share their disk, and a second replica would then not help.
  const tone = brokers.some(({ host }) => host !== brokers[0]!.host) ? "warn" : "plain";
  return isSingle ? <Chip tone={tone}>In sync, but one replica</Chip> : <Chip tone="good">In sync</Chip>;
}

function TopicTable({ label, rows }: { label: string; rows: readonly Row[] }) {
  return (
    <SortedTable
      label={label}
      rows={rows}
      keyOf={({ name }) => name}
      columns={columns}
      order="name"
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

export function Topics() {
  beat.value;
  const filter = useAddress("find");
  const internal = useAddressFlag("internal");
  const creating = useSignal(false);
  const all = topicViews.value;
  const shown = all.filter(({ name, isInternal }) =>
    (internal.value || !isInternal) && name.toLowerCase().includes(filter.value.toLowerCase())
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
      <PageHead title="Topics" lead={`${withInternal("topic", all)}.`}>
        <button type="button" class="button changes main-action" onClick={() => creating.value = true}>
          Create a topic
        </button>
        <a class="button" href={hrefOf(["mirrors"])}>Mirrors</a>
      </PageHead>
      {creating.value && <CreateTopic onClose={() => creating.value = false} />}
      <div class="stack">
        <div class="row end">
          <TextField label="Find" type="search" value={filter} placeholder="part of a name" class="grow" />
          <Check label="Internal topics" value={internal} />
        </div>
        {isEmpty ? <FirstRecord /> : (plain.length > 0 || shown.length === 0) && (
          <Panel flush>
            {shown.length === 0
              ? (
                <Empty title="No topic matches">
                  {!internal.value && (
                    <p class="quiet">Internal topics are searched when "Internal topics" is ticked.</p>
                  )}
                </Empty>
              )
              : <TopicTable label="Topics" rows={plain} />}
          </Panel>
        )}
        {applications.toSorted().filter((id) => byApplication.has(id)).map((id) => (
          <ApplicationTopics key={id} id={id} rows={byApplication.get(id)!} isOpen={filter.value !== ""} />
        ))}
      </div>
    </>
  );
}
