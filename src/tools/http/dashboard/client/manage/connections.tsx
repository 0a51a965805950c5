/** @jsxImportSource preact */
/** The open connections of all brokers. */

import type { listConnections } from "../../../../admin/access/connections.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { shortMetricName } from "../../../../../common/core/client_metric_names.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { bytes, count, duration, plural, UNKNOWN } from "../format.ts";
import { Loaded, Note, PageHead } from "../parts/basics.tsx";
import { TextField } from "../parts/fields.tsx";
import { ListPanel, useLimit } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { useAddress } from "../state/route.ts";

const FIRST_ROWS = 200;
const MAX_ROWS = 100_000;

type Listing = OutputOf<typeof listConnections>;

/** The label, the unit and the names of each value of the summary. Of several series, the largest is shown. */
const SUMMARY = [
  ["latency", " ms", /\.(request|fetch)\.latency\.avg$/],
  ["queue time", " ms", /\.record\.queue\.time\.avg$/],
  ["errors", "", /\.(record\.error|failed\.rebalance)\.total$/],
  ["rebalances", "", /\.coordinator\.rebalance\.total$/],
  ["rebalance time", " ms", /\.rebalance\.latency\.max$/],
] as const;

const numberText = (value: number) =>
  Math.abs(value) >= 100 ? count(Math.round(value)) : String(Number(value.toPrecision(3)));

/** The metrics that a client reports about itself (KIP-714), as a summary that expands to all values. */
function clientReport({ metrics = [] }: Listing["connections"][number]) {
  if (metrics.length === 0) return null;
  const summary = SUMMARY.flatMap(([label, unit, names]) => {
    const values = metrics.filter(({ name }) => names.test(name)).map(({ value }) => value);
    return values.length === 0 ? [] : `${label} ${numberText(Math.max(...values))}${unit}`;
  });
  const lines = metrics.map(({ name, attributes, value }) =>
    `${visible(`${shortMetricName(name)} ${attributes}`.trim())}: ${numberText(value)}`
  );
  return (
    <details>
      <summary>{summary.join(", ") || `${count(metrics.length)} values`}</summary>
      {lines.sort().map((line) => <div key={line} class="small">{line}</div>)}
    </details>
  );
}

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
        ...connections.some(({ metrics }) => metrics?.length)
          ? [{ head: "Reports", class: "wrap", cell: clientReport }]
          : [],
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
        { head: "Broker", number: "broker", format: String },
        { head: "Last request", cell: ({ lastApi }) => lastApi ?? UNKNOWN },
        { head: "Open", number: "openMs", format: duration },
        { head: "Idle", number: "idleMs", format: duration },
        { head: "Received", number: "receivedBytes", format: bytes },
        { head: "Sent", number: "sentBytes", format: bytes },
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
