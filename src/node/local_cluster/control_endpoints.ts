/** The HTTP endpoints that list the nodes of a demo cluster and simulate failures. */

import { Problem } from "../../tools/admin/problem.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { DemoAction } from "../../tools/http/demo.ts";
import { jsonResponse } from "../../tools/http/json.ts";
import { type Call, type Endpoint, get } from "../../tools/http/router.ts";
import type { LeaderMove } from "./move_leader.ts";
import type { DemoSupervisor } from "./supervisor.ts";

interface Controls {
  readonly supervisor: DemoSupervisor;
  moveLeader(move: LeaderMove): Promise<number>;
}

const actions: readonly DemoAction[] = [
  "fence",
  "unfence",
  "stop",
  "start",
  "restart",
  "kill",
  "isolate",
  "heal",
];

export const controlEndpoints: readonly Endpoint<Controls>[] = [
  get("/demo/nodes", [], (_, { supervisor }) => jsonResponse({ nodes: supervisor.nodes() })),
  post("/demo/nodes/{id}/{action}", ({ params }, { supervisor }) => {
    const action = actions.find((one) => one === params["action"]);
    if (action === undefined) {
      throw new Problem(404, `unknown action "${params["action"]}"; expected one of ${actions.join(", ")}`);
    }
    return supervisor.run(Number(params["id"]), action);
  }),
  post("/demo/restore", (_, { supervisor }) => supervisor.restore()),
  post("/demo/restart", (_, { supervisor }) => supervisor.restart()),
  post("/demo/topics/{topic}/partitions/{partition}/move-leader", ({ request, params }, controls) => {
    const to = new URL(request.url).searchParams.get("to");
    return controls.moveLeader({
      topic: params["topic"]!,
      partition: wholeNumber("partition", params["partition"]!),
      to: to === null ? undefined : wholeNumber("to", to),
    }).then((leaderId) => ({ leaderId }));
  }),
];

/** Declares an action. It responds when the action is complete, and with status 409 if its promise rejects. */
function post(
  path: string,
  run: (call: Call, controls: Controls) => Promise<object | void>,
): Endpoint<Controls> {
  return {
    method: "POST",
    path,
    needs: [],
    async handle(call, controls) {
      const result = await run(call, controls).catch((error) => {
        throw new Problem(409, messageOf(error));
      });
      return result === undefined ? new Response(null, { status: 204 }) : jsonResponse(result);
    },
  };
}

function wholeNumber(name: string, text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new Problem(400, `${name} is "${text}"; expected a whole number`);
}
