/** The check of `sluice doctor` that mirrors are copying. A cluster without mirrors gets no finding. */

import type { Cluster } from "../../../client/cluster.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import { queryMirrors } from "../mirrors/requests.ts";
import { type MirrorStatus, statusOf } from "../mirrors/status.ts";
import type { Finding } from "./finding.ts";

const check = "mirrors";
const MAX_NAMED_PROBLEMS = 3;

/** Uses the results of the brokers' periodic checks, so it never waits for a source. */
export async function mirrorFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    const { mirrors } = await queryMirrors(cluster);
    return mirrors.map((mirror) => findingOf(statusOf(mirror)));
  } catch (error) {
    return [{ status: "note", check, detail: `cannot be checked: ${messageOf(error)}` }];
  }
}

function findingOf({ name, state, problems }: MirrorStatus): Finding {
  const summary = `mirror "${name}" is ${state}`;
  if (state === "promoting") {
    return {
      status: "note",
      check,
      detail: `${summary}; repeat "sluice mirror promote" if it was interrupted`,
    };
  }
  if (problems.length === 0) return { status: state === "paused" ? "note" : "ok", check, detail: summary };
  return {
    status: state === "stalled" ? "wrong" : "note",
    check,
    detail: `${summary}: ${firstOf(problems, MAX_NAMED_PROBLEMS)}; see "sluice mirror status ${name}"`,
  };
}
