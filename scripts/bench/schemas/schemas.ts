/**
 * The processor time in which `sluice consume`, with its helpers, prints records with a schema as lines of JSON. Beside
 * it stands a program for Bun that has the same records in memory and decodes them with avsc or protobufjs.
 *
 *     SLUICE_BINARY=dist/sluice deno run -A scripts/bench/schemas/schemas.ts [--records 500000] [--runs 3]
 */

import { bunPath } from "../../runtimes.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { numberOption } from "../shared/options.ts";
import { withChildren } from "../peers/process.ts";
import { orderOf, SCHEMAS } from "./schema_libraries.ts";

const binary = Deno.env.get("SLUICE_BINARY") ?? "dist/sluice";
const count = numberOption("records", 500_000);

/** Of a process and its children, also those that have ended. */
function processorSeconds(pid: number): number {
  const ticks = withChildren(pid).flatMap((one) =>
    Deno.readTextFileSync(`/proc/${one}/stat`).split(") ")[1]!.split(" ").slice(11, 15)
  );
  return ticks.reduce((sum, one) => sum + Number(one), 0) / 100;
}

/** The least processor time in which a command has printed all lines. It must go on running after them. */
async function secondsOf([command, ...args]: readonly string[]): Promise<number> {
  const seconds = [];
  for (let run = 0; run < numberOption("runs", 3); run++) {
    const child = new Deno.Command(command!, { args, stdout: "piped" }).spawn();
    let lines = 0;
    for await (const chunk of child.stdout) {
      for (let at = -1; (at = chunk.indexOf(10, at + 1)) >= 0;) lines++;
      if (lines === count) break;
    }
    seconds.push(processorSeconds(child.pid));
    child.kill();
    await child.status;
  }
  return Math.min(...seconds);
}

const broker = await startBroker(["--ephemeral", "--http", "127.0.0.1:0"], binary);
const folder = Deno.makeTempDirSync();
try {
  const place = ["-b", `127.0.0.1:${broker.port}`, "--registry", `http://127.0.0.1:${broker.httpPort}`];
  const sluice = async (...args: string[]) => {
    const { success, stdout } = await new Deno.Command(binary, {
      args: [...args, ...place],
      stderr: "inherit",
    }).output();
    if (!success) throw new Error(`sluice ${args[0]} failed`);
    return stdout;
  };
  Deno.writeTextFileSync(
    `${folder}/lines`,
    Array.from({ length: count }, (_, index) => `${JSON.stringify(orderOf(index))}\n`).join(""),
  );
  for (const [name, text] of Object.entries(SCHEMAS)) {
    Deno.writeTextFileSync(`${folder}/${name}`, text);
    await sluice("produce", name, "--schema", `${folder}/${name}`, "--file", `${folder}/lines`);
    const records = await sluice("consume", name, "--exit", "--format", "%v{hex}");
    const sized = new TextDecoder().decode(records).trimEnd().split("\n").map((hex) =>
      (hex.length / 2).toString(16).padStart(2, "0") + hex
    );
    Deno.writeFileSync(`${folder}/records`, Uint8Array.fromHex(sized.join("")));
    const own = await secondsOf([binary, "consume", name, "--from", "start", ...place.slice(0, 2)]);
    const library = await secondsOf([
      bunPath(),
      `${import.meta.dirname}/schema_libraries.ts`,
      name,
      `${folder}/records`,
    ]);
    console.log(
      `${name}: sluice ${own.toFixed(2)} s, library ${library.toFixed(2)} s, ratio ${
        (own / library).toFixed(2)
      }`,
    );
  }
} finally {
  await broker.stop();
  Deno.removeSync(folder, { recursive: true });
}
