/** @jsxImportSource preact */
/** The configs of a topic or a broker, with their sources and documentation; each can be changed unless it is read-only. */

import { useSignal } from "@preact/signals";
import type { describeTopicConfigs } from "../../../../admin/configs/operations.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import {
  POLICY_CONFIG,
  POLICY_CONFIG_START,
} from "../../../../../common/config/listeners/listener_prefix.ts";
import { bytes, duration, UNKNOWN } from "../format.ts";
import { Chip, Loaded, Note, Panel } from "../parts/basics.tsx";
import { DialogButton } from "../parts/dialog.tsx";
import { OperationDialog } from "../parts/operation.tsx";
import { Check, TextField } from "../parts/fields.tsx";
import { type Column, List } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { layout } from "../state/live.ts";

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
  /** The source that the API reports for a config that is set directly on this resource. */
  readonly source: "topic" | "broker";
  /** The input that names the resource in an operation. */
  readonly given: Readonly<Record<string, string>>;
}

function EditConfig({ owner, config }: { owner: Owner; config: Config }) {
  const value = useSignal(config.value ?? "");
  const unset = useSignal(false);
  // This row stands for all topic policies, which exist only for the whole cluster.
  const isNewPolicy = config.name === POLICY_CONFIG;
  const prefix = useSignal("");
  const isForAll = config.source === "cluster" || isNewPolicy;
  const forAll = useSignal(isForAll);
  const isOfBroker = owner.source === "broker";
  const mayUnset = config.source === (isOfBroker && forAll.value ? "cluster" : owner.source);
  const isUnset = mayUnset && unset.value;
  const name = isNewPolicy ? POLICY_CONFIG_START + prefix.value : config.name;
  const target = !isOfBroker ? "Topic" : forAll.value ? "Cluster" : "Broker";
  const isEdited = isUnset || value.value !== (config.value ?? "") || forAll.value !== isForAll;
  const configs = isEdited ? { [name]: isUnset ? null : value.value } : undefined;
  return (
    <OperationDialog
      title={config.name}
      action="Set"
      operation={`alter${target}Configs`}
      given={{ ...target !== "Cluster" && owner.given, configs }}
    >
      {isNewPolicy && (
        <TextField label="Topic prefix" value={prefix} hint="An empty prefix covers all topics." />
      )}
      <TextField
        label="Value"
        type={config.isSensitive ? "password" : "text"}
        value={value}
        disabled={isUnset}
        hint={documentationOf(config)}
      />
      {isOfBroker && !isNewPolicy && <Check label="For all brokers" value={forAll} />}
      {mayUnset && <Check label="Reset to default" value={unset} />}
    </OperationDialog>
  );
}

/** Returns a config's documentation without the HTML tags that Kafka's texts contain. */
const documentationOf = ({ documentation }: Config) =>
  (documentation ?? "").replaceAll(/<\/?[a-z]+\b[^>]*>/g, " ");

/** Lets a long config name break after its dots, and not inside a word. */
const breakable = (name: string) =>
  name.split(/(?<=\.)/).flatMap((part, index) => [part, <wbr key={index} />]);

/** The table of a topic's or broker's configs. Configs that are set directly on that resource come first. */
export function ConfigTable({ owner }: { owner: Owner }) {
  // Reloads the configs whenever the cluster metadata (`layout`) changes, because a config may have changed too.
  const configs = useResponse<Configs>(`${owner.address}?documentation=true`, {
    after: layout.value?.version,
  });
  const rank = ({ source }: Config) => source === owner.source ? 0 : source === "default" ? 2 : 1;
  const columns: Column<Config>[] = [
    { head: "Config", class: "wrap", cell: ({ name }) => <code>{breakable(name)}</code> },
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
      cell: ({ source }) => source === owner.source ? <Chip tone="accent">this {source}</Chip> : source,
    },
    {
      head: "Change",
      isHeadHidden: true,
      cell: (config) =>
        !config.isReadOnly && (
          <DialogButton label="Change" name={`Change ${config.name}`} look="compact">
            <EditConfig owner={owner} config={config} />
          </DialogButton>
        ),
    },
    {
      head: "Documentation",
      class: "wrap documentation quiet small",
      // A search is for a name or a value, and the documentation mentions many other configs.
      value: () => null,
      cell: (config) => <span title={documentationOf(config)}>{documentationOf(config)}</span>,
    },
  ];
  return (
    <Loaded of={configs}>
      {(response) => (
        <Panel flush>
          {response.warnings?.map((text) => <Note key={text} tone="warn">{text}</Note>)}
          <List
            label="Configs"
            rows={response.configs.toSorted((a, b) => rank(a) - rank(b))}
            keyOf="name"
            columns={columns}
            isMain
          />
        </Panel>
      )}
    </Loaded>
  );
}
