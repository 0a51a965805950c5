import { truncated } from "../../../common/core/event_log.ts";
import { isSluiceSoftware } from "../../../common/core/version.ts";

/**
 * Records how a client describes itself, and the traffic of its connection. The list of open connections shows this
 * data.
 */
export class ConnectionActivity {
  /** The time at which the connection was accepted, in monotonic milliseconds. */
  readonly openedMs: number;
  /** The client id in the last request. */
  clientId: string | null = null;
  /** The name and version that the client gave in ApiVersions (KIP-511). */
  software: string | null = null;
  /** Whether the client has asked for exemption from interceptors. */
  skipsFaults = false;
  lastApi: string | null = null;
  requests = 0;
  receivedBytes = 0;
  sentBytes = 0;
  /** Whether the last batch of the client went to a compacted topic. */
  writesCompacted = false;
  /** The end of the last delay that a quota imposed, in monotonic milliseconds. */
  throttledUntilMs = -Infinity;

  constructor(openedMs: number) {
    this.openedMs = openedMs;
  }
}

/** Whether a connection's client says that it is Sluice's own. */
export function isSluiceClient({ activity }: { readonly activity?: ConnectionActivity }): boolean {
  return isSluiceSoftware(activity?.software);
}

interface ClientConnection {
  readonly activity: ConnectionActivity;
  readonly remote: { readonly host: string };
}

/** Identifies a client by its host and client id. */
export function clientKey(host: string, clientId: string | null): string {
  return truncated(`${host} ${clientId}`);
}

export function clientKeyOf({ remote, activity }: ClientConnection): string {
  return clientKey(remote.host, activity.clientId);
}

/** The log fields that describe a client. */
export function clientFieldsOf({ remote, activity }: ClientConnection) {
  return { clientId: activity.clientId, host: remote.host, software: activity.software ?? undefined };
}
