/** The log and `doctor` name a client that keeps many connections open. */

import assert from "node:assert/strict";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { WireClient } from "../../harness/wire.ts";
import { loggedBroker } from "./logged_broker.ts";

const { shared, test, logged, run } = loggedBroker();

test("doctor reports a client's host and connection count at 110 open connections, but not at 90", async () => {
  using stack = new DisposableStack();
  const open = async (count: number) => {
    for (let index = 0; index < count; index++) {
      await stack.use(await WireClient.connect(shared.address)).send(apiVersions, 0, {});
    }
  };
  await open(90);
  assert.doesNotMatch((await run("doctor")).stdout, /open connections/);
  await open(20);
  assert.match(
    (await run("doctor")).stdout,
    /^note +client wire-test: 11\d open connections from 127\.0\.0\.1 /m,
  );
  await logged({
    message: "a client has many open connections",
    clientId: "wire-test",
    host: "127.0.0.1",
    connections: /^1[01]\d$/,
  });
});
