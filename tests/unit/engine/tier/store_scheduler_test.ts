/** The slots and the order of work on remote storage. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { StoreScheduler, type StoreWork } from "../../../../src/engine/tier/store_scheduler.ts";

const settle = () => new Promise((resolve) => setTimeout(resolve));

Deno.test("tier: each kind of work has its own slots, which go to the parties in rotation, also after a failure", async () => {
  const scheduler = new StoreScheduler(BrokerConfig.of({
    "remote.log.manager.copier.thread.pool.size": 1,
    "remote.log.manager.expiration.thread.pool.size": 2,
  }));
  const begun: string[] = [];
  const release = Promise.withResolvers<void>();
  const run = (work: StoreWork, party: string) =>
    scheduler.run(work, party, () => (begun.push(`${work} ${party}`), release.promise));
  const results = Promise.allSettled([
    ...["a", "b", "c"].map((party) => run("removal", party)),
    ...["a", "a", "a", "b"].map((party) => run("upload", party)),
  ]);
  await settle();
  assert.deepEqual(begun.splice(0), ["removal a", "removal b", "upload a"]);
  release.reject(new Error("the store fails"));
  assert.ok((await results).every(({ status }) => status === "rejected"));
  assert.deepEqual(begun, ["removal c", "upload a", "upload b", "upload a"]);
});
