/**
 * Generated security configs, each with at most one mistake: Sluice admits the clients that Apache Kafka 4.4 admits, as
 * the same principals, and no others. `scripts/golden/capture_security.ts` has recorded Kafka's verdicts.
 */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { loadConfig } from "../../../src/common/config/sources/load.ts";
import { UsageError } from "../../../src/common/core/errors.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { Node } from "../../../src/node/node.ts";
import files from "../../golden/security_files.json" with { type: "json" };
import { temporaryDirectory } from "../../harness/broker.ts";
import { testPlatform } from "../../harness/platform.ts";
import { SCRAM_USER } from "../../harness/secured_kafka/deployment.ts";
import { fingerprintOf, writeCase, writeSecurityFiles } from "../../harness/secured_kafka/files.ts";
import {
  CASES_PER_DEPLOYMENT,
  DEPLOYMENTS,
  type SecurityCase,
  securityCase,
} from "../../harness/secured_kafka/mistakes.ts";
import { Probes, type Verdicts } from "../../harness/secured_kafka/probes.ts";

type ByListener = Readonly<Record<string, Verdicts>>;

interface Recorded {
  readonly seed: number;
  readonly variant: number;
  readonly fingerprint: string;
  /** Absent if Kafka did not start. */
  readonly verdicts?: ByListener;
}

const recorded: Recorded[] = Deno.readTextFileSync(
  new URL("../../golden/security_verdicts.jsonl", import.meta.url),
)
  .trim().split("\n").map((line) => JSON.parse(line));

/** Starts Sluice on a case. Returns whom its ports admit, or the error with which it refuses to start. */
async function verdictsOfSluice(
  one: SecurityCase,
  { directory, ports, probes }: {
    readonly directory: string;
    readonly ports: readonly number[];
    readonly probes: Probes;
  },
): Promise<ByListener | UsageError> {
  const more = { "log.dirs": temporaryDirectory(), "http.listen": "off", "cluster.first.users": SCRAM_USER };
  const name = writeCase(one, directory, more);
  let node: Node;
  try {
    const { config, others } = await loadConfig({
      file: { name, content: Deno.readFileSync(name) },
      environment: {
        KAFKA_OPTS: [...one.javaProperties].map(([key, value]) => `-D${key}=${value}`).join(" "),
      },
      readFile: (path) => Deno.readFileSync(path),
    });
    node = await Node.start({ platform: testPlatform(), config, others, logger: silentLogger });
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
  try {
    const verdicts: Record<string, Verdicts> = {};
    for (const [index, listener] of one.listeners.entries()) {
      verdicts[listener] = await probes.verdictsOf(ports[index]!);
    }
    return verdicts;
  } finally {
    await node.stop();
  }
}

function admissions(verdicts: ByListener): string[] {
  return Object.entries(verdicts).flatMap(([listener, clients]) =>
    Object.entries(clients).map(([client, principal]) => `${listener} admits ${client} as ${principal}`)
  );
}

Deno.test("the recording has every generated case, and Kafka starts on each one without a mistake", () => {
  assert.equal(recorded.length, DEPLOYMENTS * CASES_PER_DEPLOYMENT);
  for (const one of recorded) {
    assert.equal(one.fingerprint, fingerprintOf(one), "record again: scripts/golden/capture.ts security");
    assert(one.variant > 0 || one.verdicts !== undefined, `deployment ${one.seed}`);
  }
});

for (const [seed, cases] of Map.groupBy(recorded, ({ seed }) => seed)) {
  Deno.test(`deployment ${seed} and its mistakes: Sluice admits whom Kafka admits`, async () => {
    const directory = temporaryDirectory();
    writeSecurityFiles(files, directory);
    const probes = await Probes.make(directory);
    const meant = admissions(cases[0]!.verdicts!);
    for (const kafka of cases) {
      const ports = [0, 1, 2, 3].map(() => freePort());
      const one = securityCase(kafka, { directory, ports });
      const { description = "no mistake", unsupported, isUnderstood, admitsClusterUsers } = one.mistake ?? {};
      const what = `deployment ${seed}, ${description}`;
      const sluice = await verdictsOfSluice(one, { directory, ports, probes });
      if (sluice instanceof UsageError) {
        const isNamed = unsupported !== undefined && sluice.message.includes(unsupported);
        assert(kafka.verdicts === undefined || isNamed, `${what}: Kafka starts, but ${sluice.message}`);
        continue;
      }
      const admitted = admissions(sluice);
      // If Kafka does not start, the mistake must not let anybody else in.
      const isExact = kafka.verdicts !== undefined || isUnderstood;
      const expected = kafka.verdicts === undefined || isUnderstood ? meant : admissions(kafka.verdicts);
      const extra = admitted.filter((line) =>
        !expected.includes(line) && !(admitsClusterUsers && line.includes("PLAIN as a SCRAM user"))
      );
      const missing = isExact ? expected.filter((line) => !admitted.includes(line)) : [];
      assert(
        extra.length + missing.length === 0,
        `${what}: only Sluice: ${extra.join("; ")}; only Kafka: ${missing.join("; ")}`,
      );
    }
  });
}
