/** @jsxImportSource preact */
/** The topology of a stream program, as reported by its instances; nothing for other groups. */

import { path } from "../../api.ts";
import { Panel } from "../../parts/basics.tsx";
import { useAnswer } from "../../state/answer.ts";
import type { GroupView } from "../../state/view.ts";

/** The name prefix of the assignors that know the topology. */
const ASSIGNORS = "sluice-stream-";

export function GroupTopology({ group: { groupId, assignor } }: { group: GroupView }) {
  // A group has no assignor while it rebalances, but it still belongs to the same program.
  const address = assignor.startsWith(ASSIGNORS) ? path("consumer-groups", groupId) : null;
  const topology = useAnswer<{ readonly topology?: string | null }>(address).answer?.topology;
  if (!topology) return null;
  return (
    <Panel title="Topology">
      <pre>{topology}</pre>
    </Panel>
  );
}
