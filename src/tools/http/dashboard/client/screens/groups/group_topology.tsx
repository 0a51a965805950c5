/** @jsxImportSource preact */
/** Shows the topology of a Sluice stream application, as reported by its instances. Shows nothing for other groups. */

import { path } from "../../api.ts";
import { Panel } from "../../parts/basics.tsx";
import { useResponse } from "../../state/response.ts";
import type { GroupView } from "../../state/view.ts";

/** The name prefix of the assignors of Sluice's stream applications. Only such groups report a topology. */
const ASSIGNORS = "sluice-stream-";

export function GroupTopology({ group: { groupId, assignor } }: { group: GroupView }) {
  // Requests the topology only if the assignor's name shows that the group belongs to a stream application. During a
  // rebalance the group has no assignor, so the request waits until the rebalance has ended.
  const address = assignor.startsWith(ASSIGNORS) ? path("consumer-groups", groupId) : null;
  const topology = useResponse<{ readonly topology?: string | null }>(address).response?.topology;
  if (!topology) return null;
  return (
    <Panel title="Topology">
      <pre>{topology}</pre>
    </Panel>
  );
}
