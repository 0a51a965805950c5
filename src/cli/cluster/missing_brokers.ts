/** The warning of the commands that ask every broker, for the brokers that they leave out. */

import { type CliContext, sayLine } from "../context.ts";

export async function warnOfMissingBrokers(ids: readonly number[], context: CliContext): Promise<void> {
  for (const id of ids) {
    await sayLine(context, `warning: broker ${id} is left out: it is down or does not respond`);
  }
}
