// Starts Apache Kafka on each generated security config, and records whom each of its ports admits.

import { createInterface } from "node:readline";
import { spawn } from "node:child_process";
import { derOf } from "../../src/common/security/certificates/pem.ts";
import { SCRAM_USER } from "../../tests/harness/secured_kafka/deployment.ts";
import {
  fingerprintOf,
  type SecurityFiles,
  writeCase,
  writeSecurityFiles,
} from "../../tests/harness/secured_kafka/files.ts";
import {
  CASES_PER_DEPLOYMENT,
  DEPLOYMENTS,
  securityCase,
} from "../../tests/harness/secured_kafka/mistakes.ts";
import { Probes, type Verdicts } from "../../tests/harness/secured_kafka/probes.ts";
import { freePort } from "../testing/free_ports.ts";
import { smallJvm } from "../testing/java.ts";
import type { JavaTools } from "./java.ts";
import { makeSecurityFiles, REVOCATION_PORT } from "./security_files.ts";

/** How many JVMs run at once. Kafka waits for much of its start and stop. */
const JVMS = 3;
/** They make a start and a stop short, and have nothing to do with security. */
const QUICK = {
  "initial.broker.registration.timeout.ms": "20000",
  "broker.heartbeat.interval.ms": "50",
  "controller.quorum.election.timeout.ms": "100",
  "controlled.shutdown.enable": "false",
  "log.cleaner.dedupe.buffer.size": "2097152",
  "num.network.threads": "1",
  "num.io.threads": "2",
};

/** A JVM that runs `SecuredKafka.java`. */
function startJvm({ classPath }: JavaTools) {
  const child = spawn("java", [...smallJvm(classPath, 1024), "SecuredKafka"], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    tell: (words: readonly string[]) => child.stdin.write(`${words.join("\t")}\n`),
    /** Kafka ends the whole JVM after some failures. */
    async reply(): Promise<string | null> {
      for (let next = await lines.next(); !next.done; next = await lines.next()) {
        if (/^(started|stopped|failed: .*)$/.test(next.value)) return next.value;
      }
      return null;
    },
    stop: () => child.kill("SIGKILL"),
  };
}

/** Records the cases of one deployment after the other, as lines of JSON, until `seeds` is empty. */
async function record(
  seeds: number[],
  { tools, files }: { readonly tools: JavaTools; readonly files: SecurityFiles },
) {
  const directory = Deno.makeTempDirSync({ dir: tools.workDir });
  writeSecurityFiles(files, directory);
  const probes = await Probes.make(directory);
  const recorded = [];
  let shared = startJvm(tools);
  for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) {
    for (let variant = 0; variant < CASES_PER_DEPLOYMENT; variant++) {
      const id = { seed, variant };
      const ports = [0, 1, 2, 3].map(() => freePort());
      const one = securityCase(id, { directory, ports });
      const file = writeCase(one, directory, {
        ...QUICK,
        "log.dirs": `${directory}/data-${seed}-${variant}`,
      });
      // The JVM reads the properties for revocation only once.
      const jvm = one.javaProperties.has("com.sun.net.ssl.checkRevocation") ? startJvm(tools) : shared;
      jvm.tell([file, SCRAM_USER, ...[...one.javaProperties].flat()]);
      const reply = await jvm.reply() ?? "failed: the process exited";
      const verdicts: Record<string, Verdicts> = {};
      if (reply === "started") {
        for (const [index, name] of one.listeners.entries()) {
          verdicts[name] = await probes.verdictsOf(ports[index]!);
        }
        jvm.tell([]);
      }
      if (await jvm.reply() === null && jvm === shared) shared = startJvm(tools);
      else if (jvm !== shared) jvm.stop();
      const failure = reply.replace("failed: ", "").replaceAll(directory, "DIRECTORY").replace(
        /:\d{4,5}\b/g,
        ":PORT",
      );
      const result = reply === "started" ? { verdicts } : { failure };
      recorded.push({
        ...id,
        fingerprint: fingerprintOf(id),
        mistake: one.mistake?.description ?? null,
        ...result,
      });
      console.error(JSON.stringify(recorded.at(-1)));
    }
  }
  shared.stop();
  return recorded;
}

export async function captureSecurity(tools: JavaTools, goldenDir: string): Promise<void> {
  const scratch = Deno.makeTempDirSync({ dir: tools.workDir });
  const files = await makeSecurityFiles(scratch);
  const list = new Uint8Array(derOf(Deno.readTextFileSync(`${scratch}/ca.crl`)));
  const place = { hostname: "127.0.0.1", port: REVOCATION_PORT, onListen() {} };
  await using _revocations = Deno.serve(place, () => new Response(list));
  const seeds = Array.from({ length: DEPLOYMENTS }, (_, index) => index + 1);
  const recorded = await Promise.all(Array.from({ length: JVMS }, () => record(seeds, { tools, files })));
  const lines = recorded.flat().sort((a, b) => a.seed - b.seed).map((one) => `${JSON.stringify(one)}\n`);
  await Deno.writeTextFile(`${goldenDir}/security_files.json`, `${JSON.stringify(files, null, 2)}\n`);
  await Deno.writeTextFile(`${goldenDir}/security_verdicts.jsonl`, lines.join(""));
}
