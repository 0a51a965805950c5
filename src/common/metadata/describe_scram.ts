/** Builds the response to DescribeUserScramCredentials (KIP-554). Brokers and controllers share this code. */

import { ErrorCode } from "../protocol/error_codes.ts";
import type {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
} from "../protocol/messages/50_describe_user_scram_credentials.ts";
import type { MetadataImage } from "./image.ts";

/**
 * Describes the SCRAM credentials of the requested users. If the request lists no users, describes all users.
 * With `isKey`, each credential also has its salt, and the result of that comparison of its stored key.
 */
export function describeScram(
  { scramCredentials }: MetadataImage,
  { users }: DescribeUserScramCredentialsRequest,
  isKey: ((storedKey: Uint8Array) => boolean) | null = null,
): DescribeUserScramCredentialsResponse {
  const known = Map.groupBy(scramCredentials.values(), ({ name }) => name);
  const asked = users === null || users.length === 0
    ? [...known.keys()].sort()
    : users.map(({ name }) => name);
  const results = [...Map.groupBy(asked, (user) => user)].map(([user, same]) => {
    const refuse = (errorCode: number, message: string) => ({
      user,
      errorCode,
      errorMessage: `${message}${user}`,
      credentialInfos: [],
    });
    if (same.length > 1) {
      const message = "Cannot describe SCRAM credentials for the same user twice in a single request: ";
      return refuse(ErrorCode.DUPLICATE_RESOURCE, message);
    }
    const credentialInfos = known.get(user)?.map(({ mechanism, iterations, salt, storedKey }) => ({
      mechanism,
      iterations,
      ...isKey && { salt, hasKey: isKey(storedKey) },
    }))
      .sort((one, other) => one.mechanism - other.mechanism);
    if (credentialInfos === undefined) {
      return refuse(
        ErrorCode.RESOURCE_NOT_FOUND,
        "Attempt to describe a user credential that does not exist: ",
      );
    }
    return { user, errorCode: ErrorCode.NONE, errorMessage: "", credentialInfos };
  });
  return { errorCode: ErrorCode.NONE, errorMessage: "", results };
}
