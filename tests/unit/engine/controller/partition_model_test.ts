/** Orders of events that nobody thought of: brokers, disks, reassignments and settings change at random. */

import { PartitionModel } from "./partition_model.ts";

for (let seed = 1; seed <= 100; seed++) {
  Deno.test(`under random broker failures, no elected leader lacks an acknowledged record, and a leader is eventually elected (seed ${seed})`, async () => {
    const model = await PartitionModel.start(seed);
    for (let step = 0; step < 150; step++) await model.step();
    await model.settle();
    await model.stop();
  });
}
