/** The state of a cluster as its command tells it. */

import type { ClusterOverview } from "../../src/client/admin/overview.ts";
import { runCommand } from "./command.ts";
import type { TestCluster } from "./broker.ts";

/** What `sluice cluster status` says to a program. */
export async function overviewOf(
  { bootstrap, secured }: Pick<TestCluster, "bootstrap"> & Partial<Pick<TestCluster, "secured">>,
): Promise<ClusterOverview> {
  const words = ["cluster", "status", "-o", "json", "-b", bootstrap];
  const { code, stdout, stderr } = await runCommand(words, { env: secured?.environment ?? {} });
  if (code !== 0) throw new Error(`cluster status: ${code} ${stderr}`);
  return JSON.parse(stdout);
}
