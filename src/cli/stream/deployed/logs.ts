/** `sluice stream logs`. */

import { programLogs } from "../../../tools/admin/applications.ts";
import { defineCommand } from "../../command.ts";
import { connectionFlags } from "../../shared/connection/flags.ts";
import { complain, print } from "../../context.ts";
import { withInterrupts } from "../../shared/terminal/interrupt.ts";
import {
  argument,
  integer,
  message,
  option,
  string,
  toggle,
  withDefault,
} from "../../shared/values/options.ts";
import { withDeployments } from "./deploy.ts";

/** How often --follow checks for new lines, in milliseconds. */
const FOLLOW_MS = 200;

export const logsCommand = defineCommand({
  options: {
    name: argument(string({ metavar: "PROGRAM" })),
    last: withDefault(
      option("-n", "--last", integer({ metavar: "N", min: 0 }), {
        description: message`The number of existing lines to print (default: 100).`,
      }),
      100,
    ),
    follow: toggle(["-f", "--follow"], message`Keep printing new lines until Ctrl-C.`),
  },
  sharedOptions: connectionFlags,
  description:
    message`Prints the standard output, standard error and exit reasons of a deployed application, from all brokers.`,
  examples: [
    ["sluice stream logs orders", "The last 100 lines"],
    ["sluice stream logs orders -n 0 --follow", "Only new output"],
  ],
  async run(options, context) {
    const { name, last, follow } = options;
    await withDeployments(options, context, async (cluster) => {
      let offset = 0;
      const printLines = async (last: number) => {
        const { lines, nextOffset } = await programLogs.run(cluster, { program: name, last, offset });
        offset = nextOffset;
        const texts = lines.map((one) =>
          `${new Date(one.timestamp).toISOString()} broker ${one.broker}: ${one.text}\n`
        );
        await print(context, texts.join(""));
        return lines.length;
      };
      const printExisting = async () => {
        if (await printLines(last) > 0 || last === 0) return;
        await complain(
          context,
          `no logs found for "${name}"; "sluice stream list" shows the deployed applications`,
        );
      };
      if (!follow) return await printExisting();
      // A script may send its signal as soon as it sees a line, so the handlers are installed before any output.
      await withInterrupts(context, async (interrupts) => {
        await interrupts.unlessInterrupted(printExisting());
        while (!interrupts.asked) {
          await interrupts.unlessInterrupted(context.platform.timers.sleep(FOLLOW_MS));
          if (!interrupts.asked) await interrupts.unlessInterrupted(printLines(Infinity));
        }
      });
    });
  },
});
