/**
 * UDP on Bun. The thread that sends during stalls uses Bun's own `Worker` and socket, because the modules of Node would
 * add 3 MiB to the memory of each node.
 */

import type { Datagrams } from "../../network/datagrams.ts";
import { datagramsWith } from "../node/node_datagrams.ts";
import type { StartSendingThread } from "../node/sending_thread.ts";

const FUNCTIONS = `
const onMessage = (listener) => self.onmessage = ({ data }) => listener(data);
const notify = () => postMessage(null);
async function openSocket({ host }) {
  const socket = await Bun.udpSocket({ hostname: host, socket: { error() {} } });
  return (bytes, port, address) => {
    try {
      socket.send(bytes, port, address);
    } catch {
      // UDP may lose datagrams anyway.
    }
  };
}
`;

const startBunThread: StartSendingThread = (source, { onNotified, onError }) => {
  const url = URL.createObjectURL(new Blob([FUNCTIONS, source]));
  const thread = new Worker(url) as Worker & { unref(): void };
  thread.onmessage = () => onNotified();
  thread.onerror = onError;
  thread.unref();
  return thread;
};

export const bunDatagrams: Datagrams = datagramsWith(startBunThread);
