/** Checks the stream programs that are deployed to the cluster. */

import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import { PROGRAMS_TOPIC } from "../../protocol/records/stream_programs.ts";
import { ProgramsReader } from "../../stream/deploy/topic.ts";
import { shown } from "../stream/list.ts";
import type { Finding } from "./finding.ts";

export async function programFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    await cluster.refresh([PROGRAMS_TOPIC]);
    if (cluster.known(PROGRAMS_TOPIC) === undefined) return [];
    const { all } = await new ProgramsReader(cluster).read();
    const alive = new Set(cluster.brokers.keys());
    return all.map((program): Finding => {
      const { name, state, reason } = shown(program, alive);
      const check = `stream program ${name}`;
      if (state !== "failing") return { status: state === "running" ? "ok" : "note", check, detail: state };
      return {
        status: "wrong",
        check,
        detail: `it fails: ${reason}; "sluice stream logs ${name}" shows more`,
      };
    });
  } catch (error) {
    return [{ status: "note", check: "stream programs", detail: `cannot be checked: ${messageOf(error)}` }];
  }
}
