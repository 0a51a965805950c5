/** Sends one of the requests that control tests to every running broker. */

import type { Cluster } from "../../../client/cluster.ts";
import {
  isConnectionError,
  isRetriable,
  mustSucceed,
  NotServedError,
  UnreachableError,
} from "../../../client/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import type { RequestError } from "../../../common/protocol/error_codes.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import { runningBrokers } from "../cluster/brokers.ts";
import { OperationError } from "../errors.ts";

/** The tag of the operations in this directory. */
export const TEST_CONTROLS = "Test controls";

const MAX_BACKOFF_MS = 200;

interface Question<A extends Api> {
  /** It must be safe to repeat. */
  readonly request: Encodable<A["request"]>;
  /** Names the request in errors, such as "add the fault". */
  readonly action: string;
  /** The time for one response, if it differs from the client's request timeout. */
  readonly timeoutMs?: number;
}

/** Asks one broker after the other, in the order of their ids. Throws if one refuses. */
export async function askEachBroker<A extends Api>(
  cluster: Cluster,
  api: A,
  question: Question<A>,
): Promise<Decoded<A["response"]>[]> {
  const control = cluster.forTestControls;
  const responses = [];
  for (const broker of await runningBrokers(control, undefined)) {
    const response = await askWhileRunning(control, api, { ...question, broker });
    if (response !== null) responses.push(response);
  }
  return responses;
}

/**
 * A test may have killed the broker a moment ago. So an unreachable broker is retried until it responds, or until the
 * cluster no longer lists it. The result is then null.
 */
async function askWhileRunning<A extends Api>(
  cluster: Cluster,
  api: A,
  { broker, request, action, timeoutMs }: Question<A> & { readonly broker: number },
): Promise<Decoded<A["response"]> | null> {
  const { requestTimeoutMs } = cluster.options;
  const retries = new Retries(cluster.options, { timeoutMs: requestTimeoutMs, maxBackoffMs: MAX_BACKOFF_MS });
  while (true) {
    try {
      const response = await cluster.send(broker, api, request, { timeoutMs: timeoutMs ?? requestTimeoutMs });
      mustSucceed(`cannot ${action}`, response as unknown as RequestError);
      return response;
    } catch (error) {
      if (error instanceof NotServedError) {
        throw new OperationError(
          "forbidden",
          `cannot ${action}: broker ${broker} is Apache Kafka, and this requires Sluice`,
        );
      }
      if (!isConnectionError(error) && !isRetriable(error)) throw error;
      if (!(await runningBrokers(cluster, undefined)).includes(broker)) return null;
      if (await retries.next()) continue;
      throw isConnectionError(error) ? new UnreachableError(messageOf(error), broker) : error;
    }
  }
}
