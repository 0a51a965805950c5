/**
 * Compares the CPU time of `produce` and `consume` with that of kcat and jq, for small JSON records:
 *
 *     deno run -A scripts/bench/client/pipes.ts EXECUTABLE [--pairs N] [--records N] [--only WORD]
 */

import { startBroker } from "../../testing/start_broker.ts";
import { processorSecondsOf } from "../releases/commands.ts";
import { numberOption, option } from "../shared/options.ts";
import { median, spread } from "../shared/statistics.ts";

/** Shell commands with `sluice` as `$0`, the broker as `$1` and the directory of the input as `$2`. */
const KCAT_EXPORT = 'kcat -b "$1" -t source -C -e -q -J';
const EXPORT = '"$0" consume source -b "$1" --exit --format json';
const ROWS: Readonly<Record<string, readonly [sluice: string, other: string]>> = {
  "produce / kcat -P": ['"$0" produce "t$$" -b "$1" < "$2/lines"', 'kcat -b "$1" -t "t$$" -P < "$2/lines"'],
  "consume --format json / kcat -J": [EXPORT, KCAT_EXPORT],
  "produce --format json / kcat -J": ['"$0" produce "t$$" -b "$1" --format json < "$2/export"', KCAT_EXPORT],
  "consume --filter / jq": [
    '"$0" consume source -b "$1" --exit --filter "value.id == 777"',
    'jq -c "select(.id == 777)" "$2/lines"',
  ],
};

const [executable] = Deno.args;
if (executable === undefined) {
  console.error("pipes: name the executable to measure");
  Deno.exit(2);
}
const directory = await Deno.makeTempDir({ prefix: "sluice-bench-" });
const broker = await startBroker(undefined, executable);
try {
  const secondsOf = (command: string) =>
    processorSecondsOf(command, [executable, `127.0.0.1:${broker.port}`, directory]);
  const length = numberOption("records", 1_000_000);
  const lines = Array.from({ length }, (_, id) => `{"id":${id},"name":"customer-${id}","total":12.5}\n`);
  await Deno.writeTextFile(`${directory}/lines`, lines.join(""));
  await secondsOf(`kcat -b "$1" -t source -P < "$2/lines"; ${EXPORT} > "$2/export"`);
  for (const [name, commands] of Object.entries(ROWS)) {
    if (!name.includes(option("only") ?? "")) continue;
    const seconds: [number[], number[]] = [[], []];
    for (let pair = 0; pair < numberOption("pairs", 5); pair++) {
      for (const side of pair % 2 === 0 ? [0, 1] : [1, 0]) {
        seconds[side]!.push(await secondsOf(commands[side]!));
      }
    }
    const ratios = seconds[0].map((own, pair) => own / seconds[1][pair]!);
    console.log(
      `${name.padEnd(34)} ${spread(ratios)}, ${
        seconds.map((all) => `${median(all).toFixed(2)} s`).join(" / ")
      }`,
    );
  }
} finally {
  await broker.stop();
  await Deno.remove(directory, { recursive: true });
}
