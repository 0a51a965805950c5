/** Healthy applications cause no message that suggests a problem. */

import assert from "node:assert/strict";
import { root } from "../../scripts/checks/check.ts";
import { bootstrapOf } from "../harness/broker.ts";
import { KCAT, NEWEST_LIBRDKAFKA } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { loggedBroker } from "../integration/diagnostics/logged_broker.ts";
import { run } from "./install/place.ts";

const { shared, lines, sluice, describe } = loggedBroker();

/** Each of these messages states an ordinary event. */
const ORDINARY = /^(a member (joined|left)|a group (began|finished)|created a topic|started a new epoch)/;

requires(KCAT, NEWEST_LIBRDKAFKA).test(
  "a deployment, a batch job, kcat, an idle producer, a probe and a restarted transactional producer look healthy",
  async () => {
    const bootstrap = bootstrapOf(shared.address);
    await sluice("topic create orders -p 6");
    await sluice("produce orders --value tea");
    await sluice("consume orders --group billing --exit");
    for (let count = 0; count < 25; count++) {
      await run(["kcat", "-b", bootstrap, "-C", "-t", "orders", "-c", "1"], { cwd: root, env: {} });
    }
    await using applications = new Deno.Command(Deno.env.get("SLUICE_PYTHON")!, {
      args: [`${root}tests/interop/clients/healthy_applications.py`, bootstrap],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    const output = applications.stdout.getReader();
    assert.match(new TextDecoder().decode((await output.read()).value), /^running/);

    assert.deepEqual((await describe("billing")).findings, []);
    assert.doesNotMatch((await sluice("doctor")).stdout, /^(note|wrong)\s+(group|client|topic|transaction)/m);
    await applications.stdin.close();
    assert.equal((await applications.status).code, 0);
    await output.cancel();
    const aboutClients = lines().filter((line) =>
      ["clientId", "client", "group", "transactionalId"].some((name) => name in line)
    );
    assert.deepEqual(aboutClients.filter(({ message }) => !ORDINARY.test(String(message))), []);
    assert.doesNotMatch(JSON.stringify(aboutClients), /exceeded|fenced|similar|should|\bmay\b/);
  },
);
