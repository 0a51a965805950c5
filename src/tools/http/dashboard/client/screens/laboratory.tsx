/** @jsxImportSource preact */
/** The failure injection screen, which stops, freezes or isolates nodes. It exists only in `sluice demo`. */

import type { DemoAction, DemoNode } from "../../../demo.ts";
import { path, write } from "../api.ts";
import { plural } from "../format.ts";
import { Chip, Loaded, Note, PageHead } from "../parts/basics.tsx";
import { announce, DialogButton, FormDialog } from "../parts/dialog.tsx";
import { useResponse } from "../state/response.ts";
import { brokerViews, isStale } from "../state/view.ts";
import { BrokerState } from "./brokers.tsx";
import { PartitionMap } from "./partition_map.tsx";

interface ActionDescription {
  readonly label: string;
  /** The description of the action, shown in the confirmation dialog. */
  readonly effect: string;
  readonly isDangerous: boolean;
}

const actionDescriptions: Readonly<Record<DemoAction, ActionDescription>> = {
  stop: {
    label: "Stop",
    effect:
      "The node shuts down cleanly (SIGTERM). It first moves its partition leaders to other brokers, so clients hardly notice.",
    isDangerous: false,
  },
  start: {
    label: "Start",
    effect: "The node starts with its existing data, catches up, and joins the ISRs again.",
    isDangerous: false,
  },
  restart: {
    label: "Restart",
    effect: "The node shuts down cleanly and starts again, as in a rolling upgrade.",
    isDangerous: false,
  },
  kill: {
    label: "Kill",
    effect:
      "The node stops immediately (SIGKILL), as in a power failure. The partitions that it leads have no leader until the controller elects new leaders.",
    isDangerous: true,
  },
  isolate: {
    label: "Isolate",
    effect:
      "The node loses its connections to the other nodes, but clients can still reach it. The controller fences it and elects new leaders. Writes to this node are rejected.",
    isDangerous: true,
  },
  heal: { label: "Heal", effect: "Its connections to the other nodes work again.", isDangerous: false },
  fence: {
    label: "Freeze",
    effect:
      "The process is suspended (SIGSTOP), as in a very long pause. It sends no heartbeats, so the controller fences it.",
    isDangerous: true,
  },
  unfence: {
    label: "Thaw",
    effect: "The process resumes, catches up, and rejoins the cluster.",
    isDangerous: false,
  },
};

function Confirm({ node, action }: { node: DemoNode; action: DemoAction }) {
  const { label, effect, isDangerous } = actionDescriptions[action];
  const run = async () => {
    await write("POST", path("demo", "nodes", node.id, action));
    announce(`${label} node ${node.id}: done.`);
  };
  const mayWait = action === "start" || action === "restart";
  return (
    <FormDialog
      title={`${label} node ${node.id}?`}
      action={`${label} node ${node.id}`}
      danger={isDangerous}
      isStoppable={mayWait}
      closing={mayWait ? "Close" : "Cancel"}
      onSubmit={run}
    >
      <p>{effect}</p>
      {mayWait && isStale.value && (
        <Note tone="warn">
          No controller is active. The node is ready only when most controllers run, so close this dialog
          while it waits, and start the other nodes too.
        </Note>
      )}
    </FormDialog>
  );
}

function NodeState({ node }: { node: DemoNode }) {
  if (!node.isRunning) return <Chip tone="bad">Stopped</Chip>;
  if (node.actions.includes("unfence")) return <Chip tone="warn">Frozen</Chip>;
  if (node.isIsolated) return <Chip tone="warn">Isolated</Chip>;
  return <Chip tone="good">Running</Chip>;
}

function NodeCard({ node }: { node: DemoNode }) {
  const broker = brokerViews.value.find(({ id }) => id === node.id);
  return (
    <article class="broker" aria-label={`Node ${node.id}`}>
      <div class="row">
        <h2 class="broker-name">Node {node.id}</h2>
        {broker?.isActiveController && !isStale.value && <Chip tone="accent">Active controller</Chip>}
      </div>
      <dl class="facts">
        <dt>Process</dt>
        <dd>
          <NodeState node={node} />
        </dd>
        <dt>In the cluster</dt>
        <dd>{broker === undefined || isStale.value ? "unknown" : <BrokerState broker={broker} />}</dd>
        <dt>Leads</dt>
        <dd>{isStale.value ? "unknown" : plural(broker?.leaders ?? 0, "partition")}</dd>
      </dl>
      <div class="row">
        {node.actions.map((action) => (
          <DialogButton
            key={action}
            label={actionDescriptions[action].label}
            name={`${actionDescriptions[action].label} node ${node.id}`}
            look={`compact ${actionDescriptions[action].isDangerous ? "danger" : ""}`}
          >
            <Confirm node={node} action={action} />
          </DialogButton>
        ))}
      </div>
    </article>
  );
}

const REFRESH_MS = 1_000;

export function Laboratory() {
  const demo = useResponse<{ readonly nodes: readonly DemoNode[] }>("/demo/nodes", { everyMs: REFRESH_MS });
  return (
    <>
      <PageHead
        title="Failure laboratory"
        lead="This cluster is a demo on your machine: cause a failure and watch the result. Producers and consumers keep running."
      />
      <div class="stack">
        <Loaded of={demo}>
          {({ nodes }) => (
            <div class="rack-brokers">{nodes.map((node) => <NodeCard key={node.id} node={node} />)}</div>
          )}
        </Loaded>
        <PartitionMap />
      </div>
    </>
  );
}
