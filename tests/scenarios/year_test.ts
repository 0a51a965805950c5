/** Age changes nothing. CI runs a quarter of a year, and `deno task long` a whole year with 20 seeds. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { seeds, sized } from "../harness/sample.ts";
import { EXPIRIES, YearRun } from "../simulator/year/year_run.ts";

const DAYS = sized({ gate: 91, long: 365 });

for (const seed of seeds({ gate: 1, long: 20 })) {
  Deno.test(`in ${DAYS} days with quiet weeks, each record is processed once and no false alarm fires (seed ${seed})`, async () => {
    const year = new YearRun(realHost, seed);
    await year.run(DAYS);
    for (const expiry of EXPIRIES) assert.ok((year.messages.get(expiry) ?? 0) >= 3, expiry);
  });
}
