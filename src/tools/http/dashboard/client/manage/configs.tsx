/** @jsxImportSource preact */
/**
 * The configs of a topic or a broker, with their sources and documentation; each can be changed unless it is read-only.
 * Also contains the dialog that adds partitions to a topic.
 */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { describeTopicConfigs } from "../../../../admin/configs/operations.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { path } from "../api.ts";
import { bytes, duration, UNKNOWN } from "../format.ts";
import { Chip, Empty, Loaded, Note, Panel } from "../parts/basics.tsx";
import { ChangeDialog, DialogButton } from "../parts/dialog.tsx";
import { Check, TextField } from "../parts/fields.tsx";
import { type Column, ColumnTable } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { layout } from "../state/live.ts";
import { useAddress } from "../state/route.ts";
import type { TopicView } from "../state/view.ts";

/** Durations above this many milliseconds (about a thousand years) are shown as "forever". */
const FOR_EVER_MS = 3.2e13;

type Configs = OutputOf<typeof describeTopicConfigs>;
type Config = Configs["configs"][number];

/**
 * Formats a large config value as a duration or size. Returns null if the value is small, or if the config is not a
 * duration or size.
 */
function inWords({ name, value }: Pick<Config, "name" | "value">): string | null {
  const amount = Number(value ?? NaN);
  if (!Number.isInteger(amount) || amount < 1_000) return null;
  if (name.endsWith(".ms")) return amount > FOR_EVER_MS ? "forever" : duration(amount);
  return name.endsWith("bytes") ? bytes(amount) : null;
}

/** The resource whose configs are shown: a topic or a broker. `address` is the REST path of its configs. */
interface Owner {
  readonly address: string;
  /**
   * `source` is the config source that the API reports for a config that is set directly on this resource. `words` is
   * the label that the table shows for that source.
   */
  readonly source: string;
  readonly words: string;
}

function EditConfig(
  { owner, config, onDone, onClose }: {
    owner: Owner;
    config: Config;
    onDone: () => void;
    onClose: () => void;
  },
) {
  const value = useSignal(config.value ?? "");
  const unset = useSignal(false);
  const forAll = useSignal(config.source === "cluster");
  const isOfBroker = owner.source === "broker";
  const isForAll = isOfBroker && forAll.value;
  const mayUnset = config.source === (isForAll ? "cluster" : owner.source);
  const isUnset = mayUnset && unset.value;
  const body = { configs: { [config.name]: isUnset ? null : value.value } };
  const change = { method: "PATCH", address: isForAll ? "/cluster/configs" : owner.address, body } as const;
  return (
    <ChangeDialog title={config.name} action="Set" change={change} onDone={onDone} onClose={onClose}>
      <TextField
        label="Value"
        type={config.isSensitive ? "password" : "text"}
        value={value}
        disabled={isUnset}
        hint={documentationOf(config)}
      />
      {isOfBroker && <Check label="For all brokers" value={forAll} />}
      {mayUnset && <Check label="Reset to default" value={unset} />}
    </ChangeDialog>
  );
}

/** Returns a config's documentation without the HTML tags that Kafka's texts contain. */
const documentationOf = ({ documentation }: Config) =>
  (documentation ?? "").replaceAll(/<\/?[a-z]+\b[^>]*>/g, " ");

function MorePartitions({ topic, onClose }: { topic: TopicView; onClose: () => void }) {
  const wanted = useSignal(String(topic.partitions.length + 1));
  const partitions = Number(wanted.value);
  const change = { method: "PATCH", address: path("topics", topic.name), body: { partitions } } as const;
  return (
    <ChangeDialog
      title="More partitions"
      action="Add partitions"
      change={partitions > topic.partitions.length ? change : null}
      onClose={onClose}
    >
      <p>
        After the change, a key may map to a different partition, so records with the same key may be read out
        of order. Partitions cannot be removed later.
      </p>
      <TextField
        label="New number of partitions"
        type="number"
        min={topic.partitions.length + 1}
        value={wanted}
      />
    </ChangeDialog>
  );
}

/**
 * The table of a topic's or broker's configs. Configs that are set directly on that resource come first. `children` are
 * shown next to the search field.
 */
export function ConfigTable({ owner, children }: { owner: Owner; children?: ComponentChildren }) {
  // Reloads the configs whenever the cluster metadata (`layout`) changes, because a config may have changed too.
  const configs = useResponse<Configs>(`${owner.address}?documentation=true`, {
    after: layout.value?.version,
  });
  const filter = useAddress("find");
  const rank = ({ source }: Config) => source === owner.source ? 0 : source === "default" ? 2 : 1;
  const columns: Column<Config>[] = [
    { head: "Config", class: "wrap", cell: ({ name }) => <code>{name}</code> },
    {
      head: "Value",
      class: "wrap",
      cell: (config) => (
        <>
          <code>{config.isSensitive ? "(secret)" : visible(config.value ?? UNKNOWN)}</code>
          <span class="quiet words">{inWords(config)}</span>
          {config.warning && <Note tone="warn">{config.warning}</Note>}
        </>
      ),
    },
    {
      head: "From",
      cell: ({ source }) => source === owner.source ? <Chip tone="accent">{owner.words}</Chip> : source,
    },
    {
      head: "Change",
      isHeadHidden: true,
      cell: (config) =>
        !config.isReadOnly && (
          <DialogButton label="Change" name={`Change ${config.name}`} look="compact">
            {(close) => (
              <EditConfig owner={owner} config={config} onDone={configs.askAgain} onClose={close} />
            )}
          </DialogButton>
        ),
    },
    {
      head: "Documentation",
      class: "wrap documentation quiet small",
      cell: (config) => <span title={documentationOf(config)}>{documentationOf(config)}</span>,
    },
  ];
  return (
    <div class="stack">
      <div class="row end">
        <TextField label="Find" type="search" value={filter} placeholder="part of a name" class="grow" />
        {children}
      </div>
      <Loaded of={configs}>
        {(response) => {
          const rows = response.configs.filter(({ name }) => name.includes(filter.value.toLowerCase()))
            .sort((a, b) => rank(a) - rank(b));
          return (
            <Panel flush>
              {response.warnings?.map((text) => <Note key={text} tone="warn">{text}</Note>)}
              {rows.length === 0
                ? <Empty title="No config name matches" />
                : <ColumnTable label="Configs" rows={rows} keyOf={({ name }) => name} columns={columns} />}
            </Panel>
          );
        }}
      </Loaded>
    </div>
  );
}

export function TopicConfigs({ topic }: { topic: TopicView }) {
  return (
    <ConfigTable
      owner={{ address: path("topics", topic.name, "configs"), source: "topic", words: "this topic" }}
    >
      <DialogButton label="More partitions">
        {(close) => <MorePartitions topic={topic} onClose={close} />}
      </DialogButton>
    </ConfigTable>
  );
}
