/** @jsxImportSource preact */
/** The open connections of all brokers. */

import type { listConnections } from "../../../../admin/access/connections.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { bytes, count, duration, plural, UNKNOWN } from "../format.ts";
import { Loaded, Note, PageHead } from "../parts/basics.tsx";
import { TextField } from "../parts/fields.tsx";
import { ListPanel, useLimit } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { useAddress } from "../state/route.ts";
import { ClientReport } from "./client_report.tsx";

const FIRST_ROWS = 200;
const MAX_ROWS = 100_000;

type Listing = OutputOf<typeof listConnections>;

const reports = {
  head: "Reports",
  class: "wrap",
  cell: ({ metrics }: Listing["connections"][number]) => <ClientReport metrics={metrics} />,
};

function ConnectionTable({ connections, total }: Listing) {
  return (
    <ListPanel
      title={plural(total, "connection")}
      aside={total > connections.length && `the ${count(connections.length)} with the most bytes`}
      label="Connections"
      rows={connections}
      empty="No connection to show"
      isMain
      isFiltered
      keyOf={({ broker, listener, host, port }) => [broker, listener, host, port].join()}
      columns={[
        {
          head: "Client",
          class: "wrap",
          cell: ({ clientId, software }) => (
            <>
              {visible(clientId ?? UNKNOWN)} <span class="quiet words">{visible(software ?? "")}</span>
            </>
          ),
        },
        ...connections.some(({ metrics }) => metrics?.length) ? [reports] : [],
        {
          head: "User",
          class: "wrap",
          cell: ({ user, via, host }) => (
            <>
              {visible(via === null ? user ?? "not authenticated" : `${user} (via ${via.user})`)}{" "}
              <span class="quiet words">{host}</span>
            </>
          ),
        },
        { head: "Broker", number: ({ broker }) => broker, format: String },
        { head: "Last request", cell: ({ lastApi }) => lastApi ?? UNKNOWN },
        { head: "Open", number: ({ openMs }) => openMs, format: duration },
        { head: "Idle", number: ({ idleMs }) => idleMs, format: duration },
        { head: "Received", number: ({ receivedBytes }) => receivedBytes, format: bytes },
        { head: "Sent", number: ({ sentBytes }) => sentBytes, format: bytes },
      ]}
    />
  );
}

export function Connections() {
  const match = useAddress("find");
  const { limit, button } = useLimit(FIRST_ROWS, MAX_ROWS);
  const query = new URLSearchParams({ match: match.value, limit: String(limit), metrics: "true" });
  const listing = useResponse<Listing>(`/cluster/connections?${query}`);
  return (
    <>
      <PageHead
        title="Connections"
        crumb={{ label: "Brokers", href: "#/brokers" }}
        lead="The clients that are connected to the brokers. Received and sent bytes are counted at the broker."
      />
      <div class="stack">
        <TextField label="Find" type="search" value={match} placeholder="user, client id, host or software" />
        <Loaded of={listing}>
          {(response) => (
            <>
              {[...Map.groupBy(response.unlisted, ({ reason }) => reason)].map(([reason, all]) => (
                <Note key={reason}>
                  {`The connections of broker ${
                    all.map(({ broker }) => broker).join(", ")
                  } are missing: ${reason}.`}
                </Note>
              ))}
              <ConnectionTable {...response} />
              {response.total > response.connections.length && button}
            </>
          )}
        </Loaded>
      </div>
    </>
  );
}
