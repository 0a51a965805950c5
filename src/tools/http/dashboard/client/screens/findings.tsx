/** @jsxImportSource preact */
/** Shows the problems and notes that `sluice doctor` would print. Shows nothing if there are none. */

import { Chip } from "../parts/basics.tsx";
import { ListPanel } from "../parts/table.tsx";
import { findings } from "../state/findings.ts";

export function Findings() {
  return (
    <ListPanel
      aside="as in sluice doctor"
      label="Findings"
      rows={findings.value ?? []}
      keyOf={({ check, detail }) => check + detail}
      columns={[
        {
          head: "Status",
          cell: ({ status }) => status === "wrong" ? <Chip tone="bad">Problem</Chip> : <Chip>Note</Chip>,
        },
        { head: "Check", class: "wrap", cell: ({ check }) => check },
        { head: "Detail", class: "wrap", cell: ({ detail }) => detail },
      ]}
    />
  );
}
