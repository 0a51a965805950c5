/** @jsxImportSource preact */
/** The screen of one broker, with its configs and the button that drains it. */

import { path } from "../api.ts";
import { PageHead } from "../parts/basics.tsx";
import { OperationButton } from "../parts/operation.tsx";
import { ConfigTable } from "./configs.tsx";

/** What the dialogs of reassignments have in common. */
export const REASSIGNS = {
  action: "Start",
  hasPreview: true,
  started: "The reassignments have started. The Brokers page shows their progress.",
};

export function CancelDrain({ id }: { id: number }) {
  return (
    <OperationButton
      label="Cancel drain"
      title={`Cancel the drain of broker ${id}`}
      operation="cancelDrain"
      given={{ broker: id }}
      initial={{ moveBack: true }}
      main={["moveBack"]}
      isInRow
    />
  );
}

export function Broker({ id }: { id: string }) {
  const given = { broker: id };
  return (
    <>
      <PageHead title={`Broker ${id}`} crumb={{ label: "Brokers", href: "#/brokers" }}>
        <OperationButton
          {...REASSIGNS}
          label="Drain"
          title={`Drain broker ${id}`}
          operation="drainBroker"
          given={given}
          main={["fewerReplicas"]}
        />
      </PageHead>
      <ConfigTable owner={{ address: path("brokers", id, "configs"), source: "broker", given }} />
    </>
  );
}
