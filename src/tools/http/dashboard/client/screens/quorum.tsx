/** @jsxImportSource preact */
/** The metadata quorum and the replication of partitions: offsets, lag, epochs. */

import type { QuorumReplica } from "../../../../admin/cluster/quorum.ts";
import { sum } from "../../../../../common/core/collections/lists.ts";
import { bytes, count, duration } from "../format.ts";
import { Chip, Empty, Figures, Note, PageHead, Panel } from "../parts/basics.tsx";
import { Chart, SpanChoice } from "../parts/chart.tsx";
import { List, ListPanel } from "../parts/table.tsx";
import { layout, pulse, storage } from "../state/live.ts";
import { hrefOf } from "../state/route.ts";
import { brokerViews, isStale, partitionShapes, type PartitionView } from "../state/view.ts";
import { Replicas } from "./topics/partition_table.tsx";

const lineColours = ["--water", "--water-2", "--gold", "--good", "--bad"];

function QuorumTable() {
  const { value: now } = pulse;
  const quorum = now?.quorum ?? null;
  if (now === null) return <Empty title="Loading" />;
  if (now.isQuorumHidden) return <Empty title="The quorum is not visible" />;
  if (quorum === null) {
    return (
      <div class="body">
        <Note tone="bad">
          No active controller responds. The current leaders keep serving their partitions. Leader elections
          and metadata changes are not possible until a majority of the voters is online again.
        </Note>
      </div>
    );
  }
  const ago = ({ id }: QuorumReplica, ms: number) => {
    if (id === quorum.leaderId) return "";
    return ms < 0 ? "not in this epoch" : `${duration(Math.max(0, now.atMs - ms))} ago`;
  };
  return (
    <List
      label="Voters and observers"
      rows={quorum.replicas}
      keyOf="id"
      columns={[
        { head: "Node", cell: ({ id }) => `Node ${id}` },
        {
          head: "Role",
          cell: ({ id, isVoter }) =>
            id === quorum.leaderId
              ? <Chip tone="accent">Leader</Chip>
              : <Chip>{isVoter ? "Voter" : "Observer"}</Chip>,
        },
        { head: "Log end offset", number: "logEndOffset" },
        { head: "Behind", number: "lag" },
        { head: "Last fetch", value: "lastFetchMs", cell: (one) => ago(one, one.lastFetchMs) },
        {
          head: "Last caught up",
          value: "lastCaughtUpMs",
          cell: (one) => ago(one, one.lastCaughtUpMs),
        },
      ]}
    />
  );
}

/** The bytes that a broker's replicas outside the ISR have less than their leaders; -1 if a size is unknown. */
function missingBytes(
  broker: number,
  behind: readonly PartitionView[],
  sizes: ReadonlyMap<string, number>,
): number {
  const missing = behind.map(({ topic, index, leader }) => {
    const sizeOn = (id: number) => sizes.get(`${topic}/${index}/${id}`) ?? NaN;
    return Math.max(0, sizeOn(leader) - sizeOn(broker));
  });
  return missing.some(Number.isNaN) ? -1 : sum(missing);
}

/** A follower knows only its own high watermark, so its own figure for the lag is always about 0. */
function Followers() {
  const sizes = new Map(
    storage.value?.replicas.map((one) => [`${one.topic}/${one.partition}/${one.broker}`, one.sizeBytes]),
  );
  const rows = brokerViews.value.map(({ id, dataBytes }) => {
    const followed = partitionShapes.value.filter(({ leader, replicas }) =>
      leader !== id && replicas.includes(id)
    );
    const behind = followed.filter(({ isr }) => !isr.includes(id));
    return {
      id,
      dataBytes,
      follows: followed.length,
      behind: behind.length,
      missing: isStale.value ? -1 : missingBytes(id, behind, sizes),
    };
  });
  return (
    <ListPanel
      title="Followers"
      label="Followers by broker"
      rows={rows}
      keyOf="id"
      columns={[
        { head: "Broker", cell: ({ id }) => `Broker ${id}` },
        { head: "Follows", number: "follows" },
        { head: "Not in sync", number: ({ behind }) => isStale.value ? null : behind },
        {
          head: "Left to copy",
          class: "number",
          value: "missing",
          cell: ({ missing }) => missing < 0 ? "unknown" : bytes(missing),
        },
        { head: "Logs", number: "dataBytes", format: bytes },
      ]}
    />
  );
}

function Troubled() {
  const isKnown = !isStale.value && layout.value !== null;
  return (
    <ListPanel
      label="Partitions that are not in sync"
      title="Partitions not in sync"
      empty={isKnown ? "No partition lacks an in-sync replica" : "The state of the replicas is unknown"}
      rows={partitionShapes.value.filter(({ health }) => health !== "well")}
      keyOf={({ topic, index }) => `${topic}/${index}`}
      columns={[
        {
          head: "Partition",
          cell: ({ topic, index }) => <a href={hrefOf(["topics", topic])}>{topic}-{index}</a>,
        },
        {
          head: "State",
          cell: ({ health }) => (
            <Chip tone={health === "under-replicated" ? "warn" : "bad"}>{health.replaceAll("-", " ")}</Chip>
          ),
        },
        { head: "Replicas", cell: (partition) => Replicas({ partition }) },
        { head: "Leader epoch", number: "leaderEpoch" },
      ]}
    />
  );
}

export function Quorum() {
  const quorum = pulse.value?.quorum ?? null;
  const isHidden = pulse.value?.isQuorumHidden === true;
  const others = (quorum?.replicas ?? []).filter(({ id }) => id !== quorum?.leaderId);
  return (
    <>
      <PageHead
        title="Quorum and replication"
        lead="A majority of the voters commits the metadata log (KRaft). Followers replicate each partition from its leader."
      />
      <div class="stack">
        <Figures
          items={[
            {
              label: "Leader",
              value: isHidden ? "not visible" : quorum === null ? "none" : `Node ${quorum.leaderId}`,
              tone: quorum || isHidden ? undefined : "bad",
            },
            { label: "Epoch", value: count(quorum?.leaderEpoch) },
            { label: "High watermark", value: count(quorum?.highWatermark) },
            ...pulse.value?.metadataOffset === -1
              ? []
              : [{ label: "Applied on this node", value: count(pulse.value?.metadataOffset) }],
          ]}
        />
        <Panel title="Voters and observers" flush>
          <QuorumTable />
        </Panel>
        {others.length > 0 && (
          <Panel title="Lag in the metadata log, in records" aside={<SpanChoice />}>
            <Chart
              title="Lag in the metadata log, in records"
              format={count}
              height={110}
              steps="whole"
              filled={false}
              lines={others.slice(0, lineColours.length).map(({ id }, index) => ({
                series: `quorumLag:${id}`,
                label: `Node ${id}`,
                colour: lineColours[index]!,
              }))}
            />
          </Panel>
        )}
        <Followers />
        <Troubled />
      </div>
    </>
  );
}
