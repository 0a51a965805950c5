/** @jsxImportSource preact */
/** The topology: brokers in their racks, and what each broker holds. */

import { bytes, count } from "../format.ts";
import { Bar, Chip, Empty, PageHead, Panel } from "../parts/basics.tsx";
import { BalanceButton } from "../manage/broker.tsx";
import { hrefOf } from "../state/route.ts";
import { layout, storage } from "../state/live.ts";
import { type BrokerView, brokerViews } from "../state/view.ts";
import { PartitionMap } from "./partition_map.tsx";

const NO_RACK = "No rack";

export function BrokerState({ broker: { isFenced, isStopping } }: { broker: BrokerView }) {
  if (isFenced) return <Chip tone="bad">Fenced</Chip>;
  if (isStopping) return <Chip tone="warn">Leaving</Chip>;
  return <Chip tone="good">Ready</Chip>;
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
          <a href={hrefOf(["brokers", id])}>Broker {id}</a>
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
          <dd>{count(outOfSync)}</dd>
        </div>
      </dl>
      <Disks broker={broker} />
    </article>
  );
}

export function Brokers() {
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
        <a class="button" href={hrefOf(["brokers", "connections"])}>Connections</a>
        {brokers.length > 1 && <BalanceButton />}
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
        {brokers.length > 0 && <PartitionMap />}
      </div>
    </>
  );
}
