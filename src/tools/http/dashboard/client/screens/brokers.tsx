/** @jsxImportSource preact */
/** The topology: brokers in their racks, and what each broker holds. */

import type { ClusterStatus, Reassignment } from "../../../../admin/cluster/status.ts";
import type { listLeftoverThrottles } from "../../../../admin/cluster/throttles.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { byteRate, bytes, count, plural } from "../format.ts";
import { Bar, Chip, Empty, Note, PageHead, Panel } from "../parts/basics.tsx";
import { CancelDrain, REASSIGNS } from "../manage/broker.tsx";
import { OperationButton } from "../parts/operation.tsx";
import { ListPanel } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf } from "../state/route.ts";
import { layout, pulse, storage } from "../state/live.ts";
import { type BrokerView, brokerViews, isClusterHidden, isStale, isUnknown } from "../state/view.ts";
import { PartitionMap } from "./partition_map.tsx";

const NO_RACK = "No rack";

function useClusterStatus() {
  const isAvailable = pulse.value !== null && !isClusterHidden.value;
  return useResponse<ClusterStatus>(isAvailable ? "/cluster/status" : null);
}

/** Without a controller, no broker is fenced when it fails, and no ISR changes. */
export function BrokerState({ broker: { id, isFenced, isStopping, isServingPage } }: { broker: BrokerView }) {
  const { response, problem } = useClusterStatus();
  const state = response?.brokers.find((one) => one.id === id)?.state;
  if (isUnknown.value || isStale.value && !isFenced && !isServingPage) return <Chip>Unknown</Chip>;
  if (isFenced) return <Chip tone="bad">Fenced</Chip>;
  if (isStopping) return <Chip tone="warn">Leaving</Chip>;
  if (response === null && problem === null && !isClusterHidden.value) return <Chip>Loading</Chip>;
  if (state !== "draining" && state !== "drained") return <Chip tone="good">Ready</Chip>;
  const isMoving = response!.reassignments?.some(({ removing }) => removing.includes(id)) ?? true;
  return (
    <>
      <Chip>{state === "drained" ? "Drained" : isMoving ? "Draining" : "Takes no new replicas"}</Chip>
      <CancelDrain id={id} />
    </>
  );
}

/**
 * Shows the total size and the available space of a broker's disks. The used space is not shown: it is not simply the
 * difference, because file systems reserve part of the disk.
 */
function Disks({ broker: { id, dataBytes } }: { broker: BrokerView }) {
  const disks = (storage.value?.disks ?? []).filter((one) => one.broker === id && one.totalBytes > 0);
  return (
    <div class="disks quiet small">
      <span>{bytes(dataBytes)} of logs</span>
      {disks.map(({ path, totalBytes, usableBytes }) => {
        const words = `${bytes(usableBytes)} available of ${bytes(totalBytes)}`;
        const taken = 1 - usableBytes / totalBytes;
        return (
          <div key={path} title={path}>
            <Bar share={taken} warn={taken > 0.85} label={words} />
            <span>{disks.length > 1 && <code>{path}</code>} {words}</span>
          </div>
        );
      })}
    </div>
  );
}

/** Shows a partition count, and separately the count for internal topics. */
function Partitions({ label, own, internal }: { label: string; own: number; internal: number }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>
        {count(own)}
        {internal > 0 && <small title="of internal topics">and {count(internal)} internal</small>}
      </dd>
    </div>
  );
}

function BrokerCard({ broker }: { broker: BrokerView }) {
  const { id, host, port, outOfSync, isVoter, isActiveController, isServingPage } = broker;
  return (
    <article class={`broker ${broker.isFenced ? "fenced" : ""}`} aria-label={`Broker ${id}`}>
      <div class="row">
        <h3 class="broker-name">
          {isClusterHidden.value ? `Broker ${id}` : <a href={hrefOf(["brokers", id])}>Broker {id}</a>}
        </h3>
        <BrokerState broker={broker} />
      </div>
      <p class="row small">
        <code>{host}:{port}</code>
        {isActiveController && <Chip tone="accent">Active controller</Chip>}
        {isVoter && !isActiveController && <Chip>Controller</Chip>}
        {isServingPage && <span class="quiet">serves this page</span>}
      </p>
      <dl class="broker-figures">
        <Partitions label="Leads" own={broker.leaders} internal={broker.internalLeaders} />
        <Partitions label="Replicas" own={broker.replicas} internal={broker.internalReplicas} />
        <div class={outOfSync > 0 ? "warn" : ""}>
          <dt>Behind</dt>
          <dd>{count(isStale.value ? null : outOfSync)}</dd>
        </div>
      </dl>
      <Disks broker={broker} />
    </article>
  );
}

function Reassignments({ moves }: { moves: readonly Reassignment[] }) {
  const nameOf = ({ topic, partition }: Reassignment) => `${topic}-${partition}`;
  const cancelButton = (move: Reassignment) => (
    <OperationButton
      label="Cancel reassignment"
      title={`Cancel the reassignment of ${nameOf(move)}`}
      operation="cancelReassignments"
      given={{ partitions: [{ topic: move.topic, partition: move.partition }] }}
      look="danger"
      isInRow
      danger
    />
  );
  const cancelAllButton = (
    <OperationButton
      label="Cancel all"
      title="Cancel all reassignments"
      action="Cancel reassignments"
      operation="cancelReassignments"
      given={{ partitions: undefined }}
      look="danger compact"
      danger
    />
  );
  return (
    <ListPanel
      aside={cancelAllButton}
      label="Reassignments"
      rows={moves}
      keyOf={nameOf}
      columns={[
        { head: "Partition", class: "wrap", cell: nameOf },
        { head: "Adding", cell: ({ adding }) => adding.join(", ") },
        { head: "Removing", cell: ({ removing }) => removing.join(", ") },
        {
          head: "Progress",
          class: "number",
          value: "progress",
          cell: ({ progress }) => progress === null ? "unknown" : `${Math.floor(progress * 100)}%`,
        },
        { head: "Actions", isHeadHidden: true, cell: cancelButton },
      ]}
    />
  );
}

/** Finding throttles reads the configs of all topics, so it is repeated rarely. */
const THROTTLES_MS = 30_000;

function LeftoverThrottle() {
  const { response, problem } = useResponse<OutputOf<typeof listLeftoverThrottles>>(
    "/admin/leftover-throttles",
    { everyMs: THROTTLES_MS },
  );
  if (response === null) {
    return problem === null ? null : <Note>Throttles could not be checked: {problem}</Note>;
  }
  const { brokers, topics } = response;
  const places = brokers.map(({ id, bytesPerSecond }) => `broker ${id} (${byteRate(bytesPerSecond)})`);
  if (topics.length > 0) places.push(plural(topics.length, "topic"));
  return places.length === 0 ? null : (
    <Note tone="warn">
      The throttle of earlier reassignments is still set on{" "}
      {places.join(", ")}. It can slow replicas that are catching up.{" "}
      <OperationButton
        label="Remove the throttle"
        action="Remove"
        operation="removeLeftoverThrottles"
        look="compact"
      />
    </Note>
  );
}

export function Brokers() {
  const status = useClusterStatus();
  const brokers = brokerViews.value;
  const machines = new Set(brokers.map(({ host }) => host)).size;
  // Brokers without a rack are grouped by host name. This is done only if there are several hosts, and at least one of
  // them has several brokers.
  const groupsByHost = machines > 1 && machines < brokers.length;
  const racks = Map.groupBy(brokers, ({ rack, host }) => rack ?? (groupsByHost ? host : NO_RACK));
  return (
    <>
      <PageHead
        title="Brokers"
        lead="The brokers with their leaders and replicas. The controllers form the metadata quorum; one controller is active."
      >
        {!isClusterHidden.value && <a class="button" href="#/brokers/connections">Connections</a>}
        {brokers.length > 1 && !isClusterHidden.value && (
          <OperationButton
            {...REASSIGNS}
            label="Rebalance"
            title="Rebalance partitions"
            operation="rebalance"
            initial={{ maxMoves: "5000" }}
            main={["maxMoves"]}
          />
        )}
      </PageHead>
      <div class="stack">
        {brokers.length === 0 && (
          <Panel>
            <Empty title={layout.value === null ? "Loading" : "No broker is registered"} />
          </Panel>
        )}
        <div class="racks">
          {[...racks].map(([rack, members]) => (
            <section key={rack} class="rack" aria-label={rack === NO_RACK ? rack : `Rack ${rack}`}>
              <h2 class={racks.size > 1 || rack !== NO_RACK ? "" : "hidden"}>{rack}</h2>
              <div class="rack-brokers">
                {members.map((broker) => <BrokerCard key={broker.id} broker={broker} />)}
              </div>
            </section>
          ))}
        </div>
        {status.response?.reassignments === null && (
          <Note tone="warn">The reassignments are unknown: no controller responds.</Note>
        )}
        {status.problem !== null && (
          <Note tone="warn">The reassignments could not be loaded: {status.problem}</Note>
        )}
        {status.response?.reassignments?.length === 0 && <LeftoverThrottle />}
        <Reassignments moves={status.response?.reassignments ?? []} />
        {brokers.length > 0 && <PartitionMap />}
      </div>
    </>
  );
}
