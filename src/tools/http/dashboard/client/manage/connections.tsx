/** @jsxImportSource preact */
/** The open connections of all brokers. */

import type { listConnections } from "../../../../admin/access/connections.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { bytes, count, duration, plural, UNKNOWN } from "../format.ts";
import { Empty, Loaded, Note, PageHead, Panel } from "../parts/basics.tsx";
import { TextField } from "../parts/fields.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { useAddress } from "../state/route.ts";
import { ClientReport } from "./client_report.tsx";

const REFRESH_MS = 5_000;
const MAX_ROWS = 200;

type Listing = OutputOf<typeof listConnections>;

const reports = {
  head: "Reports",
  class: "wrap",
  cell: ({ metrics }: Listing["connections"][number]) => <ClientReport metrics={metrics} />,
};

function ConnectionTable({ connections, total }: Listing) {
  return (
    <Panel
      title={plural(total, "connection")}
      aside={total > connections.length && `the ${count(connections.length)} with the most bytes`}
      flush
    >
      {total === 0 ? <Empty title="No connection to show" /> : (
        <ColumnTable
          label="Connections"
          rows={connections}
          keyOf={({ broker, listener, host, port }) => [broker, listener, host, port].join()}
          columns={[
            { head: "Client id", cell: ({ clientId }) => clientId ?? UNKNOWN },
            ...connections.some(({ metrics }) => metrics?.length) ? [reports] : [],
            {
              head: "User",
              cell: ({ user, via }) =>
                via === null ? user ?? "not authenticated" : `${user} (via ${via.user})`,
            },
            { head: "Host", cell: ({ host }) => host },
            { head: "Software", cell: ({ software }) => software ?? UNKNOWN },
            { head: "Broker", class: "number", cell: ({ broker }) => broker },
            { head: "Last request", cell: ({ lastApi }) => lastApi ?? UNKNOWN },
            { head: "Open", class: "number", cell: ({ openMs }) => duration(openMs) },
            { head: "Idle", class: "number", cell: ({ idleMs }) => duration(idleMs) },
            { head: "Received", class: "number", cell: ({ receivedBytes }) => bytes(receivedBytes) },
            { head: "Sent", class: "number", cell: ({ sentBytes }) => bytes(sentBytes) },
          ]}
        />
      )}
    </Panel>
  );
}

export function Connections() {
  const match = useAddress("find");
  const query = new URLSearchParams({ match: match.value, limit: String(MAX_ROWS), metrics: "true" });
  const listing = useResponse<Listing>(`/cluster/connections?${query}`, { everyMs: REFRESH_MS });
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
                  The connections of broker {all.map(({ broker }) =>
                    broker
                  ).join(", ")} are missing: {reason}.
                </Note>
              ))}
              <ConnectionTable {...response} />
            </>
          )}
        </Loaded>
      </div>
    </>
  );
}
