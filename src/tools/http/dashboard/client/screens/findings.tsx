/** @jsxImportSource preact */
/** Shows the problems and notes that `sluice doctor` would print. Shows nothing if there are none. */

import { visible } from "../../../../../common/core/text/visible.ts";
import { Chip, Panel } from "../parts/basics.tsx";
import { List } from "../parts/table.tsx";
import { findings } from "../state/findings.ts";

export function Findings() {
  const rows = findings.value ?? [];
  if (rows.length === 0) return null;
  return (
    <Panel title="Findings" flush aside="as in sluice doctor">
      <List
        label="Findings"
        rows={rows}
        keyOf={({ check, detail }) => check + detail}
        columns={[
          {
            head: "Status",
            cell: ({ status }) => status === "wrong" ? <Chip tone="bad">Problem</Chip> : <Chip>Note</Chip>,
          },
          { head: "Check", class: "wrap", cell: ({ check }) => visible(check) },
          { head: "Detail", class: "wrap", cell: ({ detail }) => visible(detail) },
        ]}
      />
    </Panel>
  );
}
