/** The flags that select the user, client id or IP address to which a quota applies. */

import { UsageError } from "../../common/core/errors.ts";
import type { ValuesOf } from "../command.ts";
import { message, option, optional, string } from "../shared/values/options.ts";

/** The flags that select the entity of a quota: a user, a client id, both, or an IP address. */
export const entityFlags = {
  subject: optional(option("--for", string({ metavar: "USER" }), {
    description: message`For a user; "*" is the default for all users.`,
  })),
  clientId: optional(option("--client-id", string({ metavar: "ID" }), {
    description:
      message`For a client id, or with --for a client id of one user; "*" is the default for all client ids.`,
  })),
  ip: optional(option("--ip", string({ metavar: "ADDRESS" }), {
    description: message`For an address; "*" is the default for all addresses.`,
  })),
};

type EntityOptions = ValuesOf<typeof entityFlags>;

/** Converts the options to the entity format that operations expect. */
export function entityOf({ subject, clientId, ip }: EntityOptions) {
  return { user: subject, clientId, ip };
}

/** Like {@link entityOf}, but throws if the options name no entity. */
export function requiredEntity(options: EntityOptions) {
  if ((options.subject ?? options.clientId ?? options.ip) === undefined) {
    throw new UsageError("missing quota target; pass --for, --client-id or --ip");
  }
  return entityOf(options);
}
