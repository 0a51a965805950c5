/** `startBroker` of the package, which runs a broker in the caller's process. */

import assert from "node:assert/strict";
import { startBroker } from "../../../src/package/start_broker.ts";
import { temporaryDirectory } from "../../harness/broker.ts";

Deno.test("startBroker keeps its data in the directory that its configs name", async () => {
  for (const name of ["log.dirs", "log.dir"]) {
    const directory = temporaryDirectory();
    const broker = await startBroker({ configs: { [name]: directory } });
    await broker.stop();
    assert.notDeepEqual([...Deno.readDirSync(directory)], [], name);
  }
});
