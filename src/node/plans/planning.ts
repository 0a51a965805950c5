/** What the parts of `planPorts` share while they make the plans. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { OtherInputs } from "../../common/config/sources/other_inputs.ts";
import type { UnsupportedInput } from "../../common/config/unsupported_inputs.ts";
import type { Tls } from "../../common/platform/network/tls.ts";

export interface Planning {
  readonly config: BrokerConfig;
  readonly others: OtherInputs;
  /** What the TLS library of the runtime cannot be told. */
  readonly runtime: Pick<Tls, "fixedCiphers">;
  /** Mistakes that the operator must correct, a line each. */
  readonly mistakes: string[];
  /** Inputs that stop the start unless the operator gives up their protection. */
  readonly unsupported: UnsupportedInput[];
}

/** The static and dynamic configs that people have set, as names and values. */
export function givenSettings({ statics, clusterDefaults, overrides }: BrokerConfig): [string, string][] {
  const given = [...statics].filter(([, { origin }]) => origin !== "node");
  return [
    ...given.map(([name, { text }]): [string, string] => [name, text]),
    ...clusterDefaults,
    ...overrides,
  ];
}
