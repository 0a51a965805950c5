/** A test broker for the tests of one file, with the commands that control it. */

import { errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { SHARE_CONFIGS } from "../../harness/share_member.ts";
import { loggedBroker } from "../diagnostics/logged_broker.ts";

export const errorName = ({ errorCode }: { readonly errorCode: number }) => errorInfo(errorCode).name;

export function testBroker(configs: Parameters<typeof loggedBroker>[0] = {}) {
  const broker = loggedBroker({ ...SHARE_CONFIGS, "test.controls.enable": true, ...configs });
  const json = async (line: string) => JSON.parse((await broker.sluice(`${line} -o json`)).stdout);
  /** Declares a test whose rules are cleared afterwards. */
  const test: typeof broker.test = (name, task) =>
    broker.test(name, (client, connect) => task(client, connect).finally(() => broker.sluice("fault clear")));
  return {
    ...broker,
    test,
    json,
    /** Adds a rule, and returns its id. */
    fault: async (words: string): Promise<string> => (await json(`fault add ${words}`)).id,
    /** The hits of all rules, oldest first. */
    hits: async (): Promise<number[]> => (await json("fault list")).map(({ hits }: { hits: number }) => hits),
  };
}
