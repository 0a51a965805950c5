/** Checks the stream programs that are deployed to the cluster. */

import { listPrograms } from "../../admin/programs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import type { Finding } from "./finding.ts";

export async function programFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    const { programs } = await listPrograms.run(cluster, {});
    return programs.map(({ name, state, reason }): Finding => {
      const check = `stream program ${name}`;
      if (state !== "failing") return { status: state === "running" ? "ok" : "note", check, detail: state };
      return {
        status: "wrong",
        check,
        detail: `it is failing: ${reason}; see "sluice stream logs ${name}"`,
      };
    });
  } catch (error) {
    return [{ status: "note", check: "stream programs", detail: `cannot be checked: ${messageOf(error)}` }];
  }
}
