/** `acks=all` survives a power cut of any one machine, at each operation of its disk. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { sized, TEST_SEED } from "../harness/sample.ts";
import { LAYOUTS, type PowerCut, runPowerCut, SCENES } from "../simulator/power/power_run.ts";

for (const layout of Object.keys(LAYOUTS) as PowerCut["layout"][]) {
  // A cluster takes much longer than a single node, so CI tries only some of its points.
  const step = sized({ gate: LAYOUTS[layout].length === 1 ? 1 : 13, long: 1 });
  for (const scene of Object.keys(SCENES) as PowerCut["scene"][]) {
    Deno.test(`${layout}: a power cut during ${scene} loses and revives nothing`, async () => {
      for (const machine of new Set(LAYOUTS[layout])) {
        let point = 0;
        for (let isPastEnd = false; !isPastEnd; point += step) {
          const cut = { layout, machine, scene, point, seed: TEST_SEED + point };
          const result = await runPowerCut(realHost, cut);
          assert.equal(result.finding, null, `${JSON.stringify(cut)}: ${JSON.stringify(result.finding)}`);
          isPastEnd = result.isPastEnd;
        }
        assert.ok(point > 10, `the scene has only ${point} operations`);
      }
    });
  }
}
