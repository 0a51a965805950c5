/**
 * Impersonate (1010) is a Sluice API that Kafka does not have. A node sends it on a connection that it opens for a user
 * of its HTTP server. The broker treats all later requests of that connection as requests of the user.
 */

import { api, int16, message, string } from "../schema.ts";

const impersonateRequest = message("ImpersonateRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    /** The name of the user's principal, without `User:`. */
    user: string("0+"),
    /** The IP address of the user, for ACLs and the audit log. */
    host: string("0+"),
  },
});

const impersonateResponse = message("ImpersonateResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
  },
});

export const impersonate = api(1010, "Impersonate", impersonateRequest, impersonateResponse);
