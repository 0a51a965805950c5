/** @jsxImportSource preact */
/**
 * The screen of one topic: tabs for its records, partitions, clients and configs, and buttons that produce to it,
 * clone, trim or delete it.
 */

import { useSignal } from "@preact/signals";
import type { OutputOf } from "../../../../../admin/operation.ts";
import type { describeTopic } from "../../../../../admin/topics/describe.ts";
import { KEY_PLACEMENTS } from "../../../../../../common/core/text/key_placements.ts";
import { path } from "../../api.ts";
import { bytes, compact, count, rate } from "../../format.ts";
import { Empty, Figures, PageHead, Panel, Tabs } from "../../parts/basics.tsx";
import { CloneDialog, TopicClients, TrimDialog } from "../../manage/topic_clients.tsx";
import { Chart, SpanChoice } from "../../parts/chart.tsx";
import { DeleteDialog, DialogButton } from "../../parts/dialog.tsx";
import { beat, latestRate, layout } from "../../state/live.ts";
import { useTopic } from "../../state/own_object.ts";
import { hrefOf, route, visits } from "../../state/route.ts";
import { groupViews, type TopicView } from "../../state/view.ts";
import { OpenTransactions } from "../open_transactions.tsx";
import { PartitionTable, RemoteFailures } from "./partition_table.tsx";
import { ProduceDialog } from "./produce.tsx";
import { Records } from "../../records/records.tsx";
import { TopicConfigs } from "../../manage/configs.tsx";
import { useResponse } from "../../state/response.ts";
import { retentionText } from "../../words.ts";
import { TopicHealth, useRetentions } from "./topics.tsx";

const tabs = [["records", "Records"], ["partitions", "Partitions"], ["clients", "Clients"], [
  "configs",
  "Configs",
]] as const;

function Partitions({ topic }: { topic: TopicView }) {
  const readers = groupViews.value.filter(({ topics }) => topics.includes(topic.name));
  return (
    <div class="stack">
      <Panel title="Records per second" aside={<SpanChoice />}>
        <Chart
          title={`Records per second of ${topic.name}`}
          format={(value) => rate(value)}
          height={130}
          lines={[
            { series: `in:${topic.name}`, label: "Produced", colour: "--water" },
            ...readers.slice(0, 3).map(({ groupId }, index) => ({
              series: `out:${topic.name}>${groupId}`,
              label: groupId,
              colour: ["--water-2", "--gold", "--good"][index]!,
            })),
          ]}
        />
      </Panel>
      <RemoteFailures topic={topic} />
      <Panel title="Partitions" flush>
        <PartitionTable topic={topic} />
      </Panel>
    </div>
  );
}

/** Shows a topic's health, retention, partitioner and mirror. A user who may not describe its configs sees only the health. */
function TopicFacts({ topic, after }: { topic: TopicView; after: number }) {
  const retention = useRetentions(topic.name).get(topic.name);
  const { response } = useResponse<OutputOf<typeof describeTopic>>(
    retention ? path("topics", topic.name) : null,
    { after },
  );
  const placement = response?.partitioner && KEY_PLACEMENTS[response.partitioner];
  return (
    <>
      <TopicHealth topic={topic} />
      {retention && ` Retention: ${retentionText(retention)} · Cleanup: ${retention.cleanupPolicy}`}
      {placement && <span title={placement}>{` · Keys: ${placement.split(/, like|:/)[0]}`}</span>}
      {response?.mirror && (
        <>
          {" · "}
          <a href={hrefOf(["mirrors"])}>Read-only, mirrored by {response.mirror}</a>
        </>
      )}
    </>
  );
}

function DeleteTopic(
  { topic: { name, records, sizeBytes }, onClose }: { topic: TopicView; onClose: () => void },
) {
  return (
    <DeleteDialog
      title="Delete this topic"
      name={name}
      address={path("topics", name)}
      list="topics"
      onClose={onClose}
    >
      All records ({records < 0 ? "" : `up to ${count(records)}, `}
      {sizeBytes < 0 ? "size unknown" : bytes(sizeBytes)}) are permanently deleted from every broker. A
      running producer may create the topic again.
    </DeleteDialog>
  );
}

export function Topic() {
  beat.value;
  const [, name = "", tab = "records"] = route.value.path;
  const dialog = useSignal<"produce" | "delete" | null>(null);
  /** The number of records that were sent from this page. Each increase restarts the record search. */
  const sent = useSignal(0);
  const topic = useTopic(name);
  const crumb = { label: "Topics", href: "#/topics" };
  if (topic === undefined) {
    return (
      <>
        <PageHead title={name} crumb={crumb} />
        <Panel>
          <Empty title={layout.value === null ? "Loading" : "There is no such topic"}>
            {layout.value !== null && (
              <p class="quiet">It may have been deleted, or its creation is still under way.</p>
            )}
          </Empty>
        </Panel>
      </>
    );
  }
  const close = () => dialog.value = null;
  return (
    <>
      <PageHead title={name} crumb={crumb} lead={<TopicFacts topic={topic} after={sent.value} />}>
        <button type="button" class="button changes" onClick={() => dialog.value = "produce"}>
          Send a record
        </button>
        {!topic.isInternal && (
          <>
            <DialogButton label="Clone">
              {(close) => <CloneDialog topic={name} onClose={close} />}
            </DialogButton>
            <DialogButton label="Trim">
              {(close) => <TrimDialog topic={name} partitions={topic.partitions.length} onClose={close} />}
            </DialogButton>
          </>
        )}
        {!topic.isInternal && (
          <button
            type="button"
            class="button changes danger"
            onClick={() => dialog.value = "delete"}
          >
            Delete
          </button>
        )}
      </PageHead>
      {dialog.value === "produce" && (
        <ProduceDialog
          topic={topic}
          onSent={() => sent.value++}
          onClose={close}
        />
      )}
      {dialog.value === "delete" && <DeleteTopic topic={topic} onClose={close} />}
      <Tabs
        label="Views of the topic"
        items={tabs.map(([id, label]) => ({
          label,
          href: hrefOf(["topics", name, id]),
          on: tab === id,
        }))}
      />
      {tab === "partitions" && (
        <div class="stack">
          <Figures
            items={[
              { label: "Records, at most", value: compact(topic.records) },
              { label: "Size per replica", value: bytes(topic.sizeBytes) },
              { label: "Partitions", value: topic.partitions.length },
              { label: "Replicas", value: topic.replication },
              { label: "In", value: rate(latestRate(`in:${name}`)) },
            ]}
          />
          <OpenTransactions topic={name} />
          <Partitions topic={topic} />
        </div>
      )}
      {tab === "records" && <Records key={`${name}/${visits.value}/${sent.value}`} topic={topic} />}
      {tab === "clients" && <TopicClients topic={name} />}
      {tab === "configs" && <TopicConfigs key={name} topic={topic} />}
    </>
  );
}
