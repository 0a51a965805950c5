/** The common start of the mirror scenarios. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { MirrorLab } from "../simulator/mirror/mirror_lab.ts";

/** Runs a test with a topic "orders" whose two records are mirrored. */
export function mirrorTest(name: string, act: (lab: MirrorLab) => Promise<void>, options = {}): void {
  Deno.test(`mirror: ${name}`, () => {
    const lab = new MirrorLab(realHost, options);
    return lab.run(async () => {
      await lab.source.createTopic("orders");
      await lab.source.produce("orders", ["a", "b"]);
      await lab.createMirror({ topics: ["ord*"] });
      await lab.untilValues("orders", ["0:a", "1:b"]);
      await act(lab);
    });
  });
}

export function untilProblem(lab: MirrorLab, pattern: RegExp): Promise<void> {
  return lab.eventually(async () => assert.match((await lab.status()).problems.join("\n"), pattern));
}
