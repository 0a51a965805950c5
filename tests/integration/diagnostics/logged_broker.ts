/** A broker for the tests of one file, with access to its JSON log. */

import assert from "node:assert/strict";
import { type BrokerOptions, sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

type Line = Readonly<Record<string, unknown>>;

/** Timeouts that do not expire during a test. */
export const LONG_SESSION = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 };

export function loggedBroker(configs: BrokerOptions["configs"] = {}) {
  const shared = sharedBroker({
    configs: {
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
      ...configs,
    },
  });

  /** The lines whose fields equal, or match, those of `wanted`. */
  const lines = (wanted: Line = {}): Line[] =>
    shared.broker.stderr.split("\n").slice(0, -1).map((text) => JSON.parse(text)).filter((line) =>
      Object.entries(wanted).every(([name, value]) =>
        value instanceof RegExp ? value.test(line[name] ?? "") : line[name] === value
      )
    );

  /** Waits for such a line. */
  const logged = (wanted: Line) =>
    eventually(() =>
      assert.ok(
        lines(wanted).length > 0,
        `no ${Deno.inspect(wanted)} in ${shared.broker.stderr.slice(-2_000)}`,
      )
    );

  const { run, succeed: sluice } = commands(shared);

  const describe = async (group: string) =>
    JSON.parse((await sluice(`group describe ${group} -o json`)).stdout)[0];

  return { shared, test: wireTests(shared), lines, logged, run, sluice, describe };
}
