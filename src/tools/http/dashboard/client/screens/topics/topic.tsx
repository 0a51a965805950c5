/** @jsxImportSource preact */
/**
 * The screen of one topic: tabs for its records, partitions, clients and configs, and buttons that produce to it,
 * clone, trim or delete it.
 */

import { useEffect, useMemo, useRef } from "preact/hooks";
import type { OutputOf } from "../../../../../admin/operation.ts";
import type { describeTopic } from "../../../../../admin/topics/describe.ts";
import { KEY_PLACEMENTS } from "../../../../../../common/core/text/key_placements.ts";
import { path } from "../../api.ts";
import { bytes, compact, rate } from "../../format.ts";
import { Empty, Figures, Note, PageHead, Panel, Tabs } from "../../parts/basics.tsx";
import { TopicClients } from "../../manage/topic_clients.tsx";
import { Chart, SpanChoice } from "../../parts/chart.tsx";
import { DialogButton } from "../../parts/dialog.tsx";
import { DeleteButton, OperationButton } from "../../parts/operation.tsx";
import { latestRate, layout } from "../../state/live.ts";
import { goTo, hrefOf, route } from "../../state/route.ts";
import { groupViews, partitionShapes, type TopicView, topicViewOf, topicViews } from "../../state/view.ts";
import { OpenTransactions } from "../open_transactions.tsx";
import { PartitionTable, RemoteFailures } from "./partition_table.tsx";
import { ProduceDialog } from "./produce.tsx";
import { Records } from "../../records/records.tsx";
import { RecordSearch } from "../../records/record_search.ts";
import { ConfigTable } from "../../manage/configs.tsx";
import { useResponse } from "../../state/response.ts";
import { retentionText } from "../../words.ts";
import { TopicHealth, useRetentions } from "./topics.tsx";

const tabs = [
  ["records", "Records"],
  ["partitions", "Partitions"],
  ["clients", "Clients"],
  ["configs", "Configs"],
] as const;

function Partitions({ topic }: { topic: TopicView }) {
  const readers = groupViews.value.filter(({ topics }) => topics.includes(topic.name));
  return (
    <div class="stack">
      <Panel title="Records per second" aside={<SpanChoice />}>
        <Chart
          title={`Records per second of ${topic.name}`}
          format={rate}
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
      <PartitionTable topic={topic} />
    </div>
  );
}

/** Shows a topic's health, retention, partitioner and mirror. A user who may not describe its configs sees only the health. */
function TopicFacts({ topic }: { topic: TopicView }) {
  const retention = useRetentions(topic.name).get(topic.name);
  const { response } = useResponse<OutputOf<typeof describeTopic>>(
    retention ? path("topics", topic.name) : null,
    { everyMs: 30_000 },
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

/** Above this many partitions in the cluster, the live updates refresh offsets less often than a page's own requests. */
const MANY_PARTITIONS = 1_000;

function useTopic(name: string): TopicView | undefined {
  const listed = topicViews.value.find((one) => one.name === name);
  const isLarge = partitionShapes.value.length > MANY_PARTITIONS;
  const { response, problem } = useResponse<OutputOf<typeof describeTopic>>(
    listed && isLarge ? path("topics", name) : null,
    { everyMs: 3_000 + 2 * (listed?.partitions.length ?? 0) },
  );
  if (listed === undefined || response === null || problem !== null) return listed;
  return topicViewOf(
    listed,
    listed.partitions.map((one) => {
      const { startOffset, endOffset, sizeBytes } = response.partitions[one.index] ?? {};
      return { ...one, start: startOffset ?? -1, end: endOffset ?? -1, sizeBytes: sizeBytes ?? -1 };
    }),
  );
}

/** `onChanged` is called when the topic has gained or lost records. */
function Actions({ topic, onChanged }: { topic: TopicView; onChanged: () => void }) {
  const { name } = topic;
  const given = { topic: name };
  return (
    <>
      <DialogButton label="Send a record">
        <ProduceDialog topic={topic} onSent={onChanged} />
      </DialogButton>
      <OperationButton
        label="Partitions and replicas"
        action="Change"
        operation="alterTopic"
        given={given}
        main={["partitions", "replicationFactor"]}
        anyOf={["partitions", "replicationFactor", "configs"]}
      >
        <p>With more partitions, a key may map to another partition. Partitions cannot be removed later.</p>
      </OperationButton>
      <OperationButton
        label="Clone"
        title={`Clone ${name}`}
        action="Create"
        operation="cloneTopic"
        given={given}
        initial={{ to: `${name}-copy` }}
        onDone={({ to }) => goTo(["topics", to as string])}
      />
      <OperationButton
        label="Trim"
        title={`Trim ${name}`}
        action="Delete records"
        operation="trimTopic"
        given={given}
        main={["before", "partitions"]}
        anyOf={["before", "offsets"]}
        confirms={name}
        onDone={onChanged}
        danger
      />
      <DeleteButton name={name} operation="deleteTopic" given={given} main={["purge"]} list="topics" />
    </>
  );
}

/** Says why a topic is not listed. Only the server can tell a deletion from a lost permission. */
function MissingTopic({ name, wasListed }: { name: string; wasListed: boolean }) {
  const { problem, status } = useResponse(wasListed ? path("topics", name) : null);
  if (status === 404) return <Empty title="This topic was deleted" />;
  if (status === 403) return <Empty title="You may no longer see this topic">{problem}</Empty>;
  if (wasListed || layout.value === null) return <Empty title={problem ?? "Loading"} />;
  return (
    <Empty title="There is no such topic">
      <p class="quiet">
        It may have been deleted, its creation may be under way, or you may not be authorized to see it.
      </p>
    </Empty>
  );
}

export function Topic() {
  const { path: [, name = "", tab = "records"], query } = route.value;
  const topic = useTopic(name);
  const ids = useRef<string[]>([]).current;
  if (topic !== undefined && topic.topicId !== ids.at(-1)) ids.push(topic.topicId);
  const isNew = ids.at(-1) !== ids[0];
  // The search outlives the tabs of the page, but not the topic's id.
  const search = useMemo(() => new RecordSearch(name, { topicId: ids.at(-1)!, isNew }), [ids.length]);
  useEffect(() => () => search.stop(), [search]);
  const crumb = { label: "Topics", href: "#/topics" };
  if (topic === undefined) {
    return (
      <>
        <PageHead title={name} crumb={crumb} />
        <Panel>
          <MissingTopic name={name} wasListed={ids.length > 0} />
        </Panel>
      </>
    );
  }
  return (
    <>
      <PageHead title={name} crumb={crumb} lead={<TopicFacts topic={topic} />}>
        {!topic.isInternal && <Actions topic={topic} onChanged={search.refresh} />}
      </PageHead>
      {isNew && (
        <Note tone="warn">This topic was deleted and created again. The page shows the new topic.</Note>
      )}
      <Tabs
        label="Views of the topic"
        items={tabs.map(([id, label]) => ({
          label,
          href: hrefOf(["topics", name, id], Object.fromEntries(query)),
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
      {tab === "records" && <Records key={topic.topicId} topic={topic} search={search} />}
      {tab === "clients" && <TopicClients topic={name} />}
      {tab === "configs" && (
        <ConfigTable
          owner={{ address: path("topics", name, "configs"), source: "topic", given: { topic: name } }}
        />
      )}
    </>
  );
}
