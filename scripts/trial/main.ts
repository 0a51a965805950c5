/**
 * `deno task trial PROGRAM [WORD...]`: tries every feature of an executable or an installed package, such as
 * `dist/sluice` or `sluice`. It needs no client and no network.
 */

import { resolve } from "node:path";
import { messageOf } from "../../src/common/core/errors.ts";
import { taskArguments } from "../arguments.ts";
import { type Bench, benchFlags, FEATURES } from "./features.ts";
import { type Program, Session, type TrialOptions } from "./session.ts";

/** Throws at the first feature that does not work, with its name. `only` picks features by their names. */
export async function tryFeatures(
  program: Program,
  options: TrialOptions & { readonly only?: RegExp; onPassed?(feature: string): void } = {},
): Promise<void> {
  await using session = new Session(program, options);
  // After a reboot, any program may have the id of the last holder of the lock.
  session.write("data/.lock", `${Deno.pid}\n`);
  const broker = await session.startBroker(benchFlags(session));
  const { bootstrap, ready: { http } } = broker;
  const bench: Bench = {
    session,
    run: (line, input = "") => session.run(`${line} -b ${bootstrap} --timeout 60s`, { input }),
    bootstrap,
    httpUrl: `http://127.0.0.1:${http!.port}`,
  };
  for (const [feature, attempt] of Object.entries(FEATURES)) {
    if (options.only?.test(feature) === false) continue;
    try {
      await attempt(bench);
    } catch (cause) {
      throw new Error(`${feature}: ${messageOf(cause)}`, { cause });
    }
    options.onPassed?.(feature);
  }
  await broker.stop();
}

/** The least that a node does: it starts, stores a record, serves it and stops. `env` is for the broker alone. */
export async function tryOneRecord(program: Program, options: TrialOptions): Promise<void> {
  await using server = new Session(program, options);
  await using client = new Session(program, {});
  const broker = await server.startBroker("--ephemeral --http off");
  await client.run(`produce trial -b ${broker.bootstrap} --timeout 60s`, { input: "tried\n" });
  await client.run(`consume trial -b ${broker.bootstrap} --timeout 60s --from start -n 1`);
  await broker.stop();
}

if (import.meta.main) {
  // The words after the first belong to the program.
  taskArguments(import.meta, {}, { maxPositionals: 1, args: Deno.args.slice(0, 1) });
  if (Deno.args.length === 0) {
    console.error("missing program; expected its path and perhaps more words, such as dist/sluice");
    Deno.exit(2);
  }
  // The trial runs in a folder of its own.
  const [command, ...words] = Deno.args.map((word) => /^[^-].*[/\\]/.test(word) ? resolve(word) : word);
  try {
    await tryFeatures([command!, ...words], { onPassed: (feature) => console.log(`ok  ${feature}`) });
  } catch (error) {
    console.error(`FAILED  ${messageOf(error)}`);
    Deno.exit(1);
  }
}
