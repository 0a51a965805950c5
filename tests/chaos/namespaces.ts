/**
 * Test hosts on this machine: one network namespace per host, all on one bridge. Hosts have names and firewalls, and
 * their links can be cut, delayed and limited. They reach each other and the test process, and have no other route.
 * Tests declare {@link NETWORK_LAB}.
 */

import { fileURLToPath } from "node:url";
import { runs } from "../../scripts/runtimes.ts";
import { debianPackage } from "../harness/requirements.ts";
import type { Requirement } from "../harness/requires.ts";

/** A hardware address that no host has. */
const NOWHERE = "02:00:00:00:00:99";
/** The id of the test process on the network. */
const OUTSIDE = 254;
const DELAY_LINE = fileURLToPath(new URL("delay_line.ts", import.meta.url));

/** The requirements of a {@link NetworkLab}: `requires(...NETWORK_LAB)`. */
export const NETWORK_LAB: readonly Requirement[] = [
  debianPackage("iproute2", ["ip", "-V"]),
  debianPackage("nftables", ["nft", "--version"]),
  {
    name: "permission to create network namespaces",
    remedy: "run as root",
    isPrivilege: true,
    isMet: () => runs("unshare", ["--net", "--mount", "--uts", "true"]),
  },
];

export interface LabOptions {
  /** The IP versions of the hosts; both by default. Without 6, IPv6 is disabled on loopback too. */
  readonly families?: readonly (4 | 6)[];
  /** The names of hosts 1, 2 and so on, which every host resolves. Separate several names of a host with spaces. */
  readonly names?: readonly string[];
}

/** The properties of a host's link, in each direction. */
export interface LinkShape {
  /** The one-way delay. The round-trip time is twice as long. */
  readonly delayMs?: number;
  readonly bitsPerSecond?: number;
}

/** Runs a program. Throws with its error output if it fails. */
async function run(command: string, ...args: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(command, { args, stdin: "null" }).output();
  if (!success) throw new Error(`${command} ${args.join(" ")}: ${new TextDecoder().decode(stderr).trim()}`);
}

let labCount = 0;
const open = new Set<NetworkLab>();

function removeAll(): void {
  for (const lab of open) lab.removeNow();
}

globalThis.addEventListener("unload", removeAll);

/** A test run that is told to end leaves no network, and then ends as it was told. */
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  const onSignal = () => {
    removeAll();
    Deno.removeSignalListener(signal, onSignal);
    Deno.kill(Deno.pid, signal);
  };
  Deno.addSignalListener(signal, onSignal);
}

export class NetworkLab implements AsyncDisposable {
  readonly ids: readonly number[];
  /** The id of the test process, for cuts between its clients and the hosts. */
  readonly outside = OUTSIDE;
  readonly #families: readonly (4 | 6)[];
  /** Distinguishes the devices and addresses of labs that exist at the same time. */
  readonly #serial = Deno.pid * 8 + labCount++ % 8;
  readonly #bridge = `slb${this.#serial.toString(36)}`;
  readonly #hostsFile = Deno.makeTempFileSync({ prefix: "sluice-hosts-" });
  readonly #cuts = new Map<string, readonly [from: number, to: number]>();
  readonly #limited = new Set<number>();
  readonly #delayLines = new Map<number, Deno.ChildProcess>();

  private constructor(count: number, families: readonly (4 | 6)[]) {
    this.ids = Array.from({ length: count }, (_, index) => index + 1);
    this.#families = families;
  }

  /** Creates the hosts 1 to `count`. */
  static async open(count: number, { families = [4, 6], names = [] }: LabOptions = {}): Promise<NetworkLab> {
    const lab = new NetworkLab(count, families);
    open.add(lab);
    try {
      await run(
        "ip",
        "link",
        "add",
        lab.#bridge,
        "address",
        "02:00:00:00:00:fe",
        "up",
        "type",
        "bridge",
        "mcast_snooping",
        "0",
      );
      await run("ip", "addr", "add", `${lab.hostOf(OUTSIDE, 4)}/24`, "dev", lab.#bridge);
      for (const id of lab.ids) await lab.#addHost(id);
      lab.setNames(
        names.flatMap((name, index) => families.map((family) => [lab.hostOf(index + 1, family), name])),
      );
    } catch (error) {
      await lab[Symbol.asyncDispose]();
      throw error;
    }
    return lab;
  }

  /** The IP address of a host. The test process has only an IPv4 address. */
  hostOf(id: number, family = this.#families[0]): string {
    return family === 6 ? `fd51::${id}` : `10.${64 + this.#serial % 128}.${(this.#serial >> 7) % 256}.${id}`;
  }

  /** Replaces the hosts file of all hosts, also for running programs. */
  setNames(entries: readonly (readonly [address: string, names: string])[]): void {
    const lines = [["127.0.0.1", "localhost"], ...entries].map((entry) => `${entry.join(" ")}\n`);
    Deno.writeTextFileSync(this.#hostsFile, lines.join(""));
  }

  /**
   * The command prefix that runs a program on a host, under the same process id. The machine's own name is
   * `machine-ID`, which resolves only if it is among the names.
   */
  prefixOf(id: number): readonly string[] {
    const script = `mount -n --bind "$0" /etc/hosts; hostname machine-${id}; exec "$@"`;
    return ["ip", ...this.#exec(id), "unshare", "--uts", "sh", "-ec", script, this.#hostsFile];
  }

  /**
   * Silently loses all packets from `from` to `to`, but not those in the other direction. The sender gets a wrong
   * hardware address for the receiver, so that the test process can be cut off without a firewall on this machine.
   */
  async cut(from: number, to: number): Promise<void> {
    this.#cuts.set(`${from} ${to}`, [from, to]);
    await this.#changeNeighbor([from, to], ["replace", "lladdr", NOWHERE, "nud", "permanent"]);
  }

  /** Undoes {@link cut}. */
  async heal(from: number, to: number): Promise<void> {
    if (this.#cuts.delete(`${from} ${to}`)) await this.#changeNeighbor([from, to], ["del"]);
  }

  /** Adds an nftables rule for the packets that reach a host, such as `meta l4proto udp drop` or `tcp dport 9092 reject`. */
  async firewall(id: number, rule: string): Promise<void> {
    await run("ip", ...this.#exec(id), "nft", `add rule inet filter input iifname eth0 ${rule}`);
  }

  async clearFirewall(id: number): Promise<void> {
    await run("ip", ...this.#exec(id), "nft", "flush chain inet filter input");
  }

  /** Sets the delay and the bandwidth of a host's link, also for open connections. `{}` restores the link. */
  async shape(id: number, { delayMs = 0, bitsPerSecond }: LinkShape): Promise<void> {
    if (delayMs > 0 || this.#delayLines.has(id)) await this.#setDelay(id, delayMs);
    if (bitsPerSecond !== undefined) this.#limited.add(id);
    else if (!this.#limited.delete(id)) return;
    const change = bitsPerSecond === undefined ? "del" : "replace";
    const limit = bitsPerSecond === undefined
      ? []
      : ["tbf", "rate", `${bitsPerSecond}bit`, "burst", "20kb", "latency", "200ms"];
    await run("tc", "qdisc", change, "dev", this.#device("v", id), "root", ...limit);
    await run("tc", "-n", this.#namespace(id), "qdisc", change, "dev", "eth0", "root", ...limit);
  }

  /** Removes all cuts, firewall rules, delays and limits. */
  async healAll(): Promise<void> {
    await Promise.all([
      ...[...this.#cuts.values()].map(([from, to]) => this.heal(from, to)),
      ...this.ids.flatMap((id) => [this.shape(id, {}), this.clearFirewall(id)]),
    ]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.removeNow();
    for (const line of this.#delayLines.values()) {
      await line.stdin.close();
      await line.stdout.cancel();
      await line.status;
    }
    this.#delayLines.clear();
  }

  /** Removes the hosts synchronously, for a process that is about to exit. */
  removeNow(): void {
    if (!open.delete(this)) return;
    // A lab that failed to open lacks some of its parts, so failures are expected.
    for (const id of this.ids) {
      runs("ip", ["link", "del", this.#device("v", id)]);
      runs("ip", ["netns", "del", this.#namespace(id)]);
    }
    for (const id of this.#delayLines.keys()) runs("ip", ["link", "del", this.#device("d", id)]);
    runs("ip", ["link", "del", this.#bridge]);
    Deno.removeSync(this.#hostsFile);
  }

  async #addHost(id: number): Promise<void> {
    const port = this.#device("v", id);
    await run("ip", "netns", "add", this.#namespace(id));
    await run(
      "ip",
      "link",
      "add",
      port,
      "type",
      "veth",
      "peer",
      "name",
      "eth0",
      "netns",
      this.#namespace(id),
    );
    await run("ip", "link", "set", port, "master", this.#bridge, "up");
    const script = [
      `echo ${this.#families.includes(6) ? 0 : 1} >/proc/sys/net/ipv6/conf/all/disable_ipv6`,
      // Duplicate address detection would keep IPv6 unusable for a second.
      "echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad",
      "ip link set lo up",
      "ip link set eth0 up",
      ...this.#families.map((family) =>
        `ip addr add ${this.hostOf(id, family)}/${family === 6 ? 64 : 24} dev eth0`
      ),
      "nft add table inet filter",
      "nft 'add chain inet filter input { type filter hook input priority filter; }'",
    ];
    await run("ip", ...this.#exec(id), "sh", "-ec", script.join("\n"));
  }

  async #changeNeighbor([from, to]: readonly [number, number], change: readonly string[]): Promise<void> {
    const [place, device] = from === OUTSIDE ? [[], this.#bridge] : [["-n", this.#namespace(from)], "eth0"];
    for (const family of from === OUTSIDE || to === OUTSIDE ? [4] as const : this.#families) {
      await run("ip", ...place, "neigh", ...change, "to", this.hostOf(to, family), "dev", device);
    }
  }

  /** The first delay moves the host to a bridge of its own, which a delay line connects to the common bridge. */
  async #setDelay(id: number, delayMs: number): Promise<void> {
    const [near, far, bridge] = [this.#device("n", id), this.#device("f", id), this.#device("d", id)];
    const running = this.#delayLines.get(id);
    const args = ["run", "-A", "--no-config", "--no-npm", DELAY_LINE, near, far];
    const line = running ??
      new Deno.Command(Deno.execPath(), { args, stdin: "piped", stdout: "piped" }).spawn();
    this.#delayLines.set(id, line);
    await new Blob([`${delayMs}\n`]).stream().pipeTo(line.stdin, { preventClose: true });
    const reader = line.stdout.getReader();
    const { done } = await reader.read().finally(() => reader.releaseLock());
    if (done) throw new Error(`the delay line of host ${id} has exited`);
    if (running !== undefined) return;
    await run("ip", "link", "add", bridge, "arp", "off", "up", "type", "bridge", "mcast_snooping", "0");
    await run("ip", "link", "set", near, "txqueuelen", "10000", "master", this.#bridge, "up");
    await run("ip", "link", "set", far, "txqueuelen", "10000", "master", bridge, "up");
    await run("ip", "link", "set", this.#device("v", id), "master", bridge);
  }

  #device(kind: string, id: number): string {
    return `sl${kind}${this.#serial.toString(36)}-${id}`;
  }

  #namespace(id: number): string {
    return `sluice-${this.#serial}-${id}`;
  }

  #exec(id: number): string[] {
    return ["netns", "exec", this.#namespace(id)];
  }
}
