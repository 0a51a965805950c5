/** @jsxImportSource preact */
/** The configs of a topic, with those set for it before the defaults; each can be changed. */

import { useSignal } from "@preact/signals";
import { path, request } from "../api.ts";
import { bytes, duration, UNKNOWN } from "../format.ts";
import { Chip, Empty, Note, Panel } from "../parts/basics.tsx";
import { FormDialog } from "../parts/dialog.tsx";
import { Check, TextField } from "../parts/fields.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { useAnswer } from "../state/answer.ts";
import { layout } from "../state/live.ts";
import { useAddress } from "../state/route.ts";
import type { TopicView } from "../state/view.ts";

/** Longer times count as "for ever", in milliseconds: a thousand years. */
const FOR_EVER_MS = 3.2e13;

interface Config {
  readonly name: string;
  readonly value: string | null;
  readonly source: string;
  readonly isReadOnly: boolean;
}

/** A readable form of a large number; null when the number is short or no amount. */
function inWords({ name, value }: Pick<Config, "name" | "value">): string | null {
  const amount = Number(value ?? NaN);
  if (!Number.isInteger(amount) || amount < 1_000) return null;
  if (name.endsWith(".ms")) return amount > FOR_EVER_MS ? "for ever" : duration(amount);
  return name.endsWith("bytes") ? bytes(amount) : null;
}

function EditConfig(
  { topic, config, onDone, onClose }: {
    topic: string;
    config: Config;
    onDone: () => void;
    onClose: () => void;
  },
) {
  const value = useSignal(config.value ?? "");
  const unset = useSignal(false);
  const change = async () => {
    const configs = { [config.name]: unset.value ? null : value.value };
    await request("PATCH", path("topics", topic), { configs });
    onDone();
  };
  return (
    <FormDialog title={config.name} action="Set" onSubmit={change} onClose={onClose}>
      <TextField label="Value" value={value} disabled={unset.value} />
      {config.source === "topic" && <Check label="Reset to default" value={unset} />}
    </FormDialog>
  );
}

function MorePartitions({ topic, onClose }: { topic: TopicView; onClose: () => void }) {
  const wanted = useSignal(String(topic.partitions.length + 1));
  const grow = async () => {
    await request("PATCH", path("topics", topic.name), { partitions: Number(wanted.value) });
  };
  return (
    <FormDialog
      title="More partitions"
      action="Add partitions"
      ready={Number(wanted.value) > topic.partitions.length}
      onSubmit={grow}
      onClose={onClose}
    >
      <p>
        Records that have the same key go to another partition from then on, so their order across the change
        is not kept. Partitions cannot be taken away again.
      </p>
      <TextField
        label="New number of partitions"
        type="number"
        min={topic.partitions.length + 1}
        value={wanted}
      />
    </FormDialog>
  );
}

/** Whether it was set for the topic. */
const isOwn = ({ source }: Config) => source === "topic";

function ConfigTable(
  { topic, configs, edit }: {
    topic: string;
    configs: readonly Config[];
    edit: (config: Config) => void;
  },
) {
  return (
    <ColumnTable
      label={`Configs of ${topic}`}
      rows={configs}
      keyOf={({ name }) => name}
      columns={[
        { head: "Config", class: "wrap", cell: ({ name }) => <code>{name}</code> },
        {
          head: "Value",
          class: "wrap",
          cell: (config) => (
            <>
              <code>{config.value ?? UNKNOWN}</code>
              <span class="quiet words">{inWords(config)}</span>
            </>
          ),
        },
        {
          head: "From",
          cell: (config) => isOwn(config) ? <Chip tone="accent">this topic</Chip> : config.source,
        },
        {
          head: "Change",
          class: "number",
          isHeadHidden: true,
          cell: (config) =>
            !config.isReadOnly && (
              <button
                type="button"
                class="button changes compact"
                aria-label={`Change ${config.name}`}
                onClick={() => edit(config)}
              >
                Change
              </button>
            ),
        },
      ]}
    />
  );
}

export function TopicConfigs({ topic }: { topic: TopicView }) {
  // Brokers learn of a change a moment later; the layout event shows when.
  const { answer, problem, askAgain } = useAnswer<{ readonly configs: readonly Config[] }>(
    path("topics", topic.name),
    { after: layout.value },
  );
  const editing = useSignal<Config | null>(null);
  const growing = useSignal(false);
  const filter = useAddress("find");
  const shown = (answer?.configs ?? [])
    .filter(({ name }) => name.includes(filter.value.toLowerCase()))
    .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (a.name < b.name ? -1 : 1));
  return (
    <div class="stack">
      {problem && <Note tone="bad">{problem}</Note>}
      {editing.value !== null && (
        <EditConfig
          topic={topic.name}
          config={editing.value}
          onDone={askAgain}
          onClose={() => editing.value = null}
        />
      )}
      {growing.value && <MorePartitions topic={topic} onClose={() => growing.value = false} />}
      <div class="row end">
        <TextField label="Find" type="search" value={filter} placeholder="part of a name" class="grow" />
        <button type="button" class="button changes" onClick={() => growing.value = true}>
          More partitions
        </button>
      </div>
      <Panel flush>
        {shown.length === 0
          ? <Empty title={answer === null ? "Asking the broker" : "No config has this in its name"} />
          : <ConfigTable topic={topic.name} configs={shown} edit={(config) => editing.value = config} />}
      </Panel>
    </div>
  );
}
