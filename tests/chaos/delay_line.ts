/**
 * A process that passes Ethernet frames between two TAP devices after a delay, because not every kernel has netem.
 * Arguments: the names of the devices. Each line of the standard input sets the delay in milliseconds, and is
 * acknowledged with an empty line. The process exits when its input closes, which removes the devices.
 */

const { symbols: libc } = Deno.dlopen("libc.so.6", {
  open: { parameters: ["buffer", "i32"], result: "i32" },
  ioctl: { parameters: ["i32", "u32", "buffer"], result: "i32" },
  poll: { parameters: ["buffer", "u32", "i32"], result: "i32" },
  read: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  write: { parameters: ["i32", "buffer", "u32"], result: "i32" },
});

const O_RDWR = 2;
const POLLIN = 1;
const TUNSETIFF = 0x400454ca;
const IFF_TAP = 0x2;
const IFF_NO_PI = 0x1000;
const STDIN = 0;

function createTap(name: string): number {
  const descriptor = libc.open(new TextEncoder().encode("/dev/net/tun\0"), O_RDWR);
  const request = new Uint8Array(40);
  new TextEncoder().encodeInto(name, request);
  new DataView(request.buffer).setUint16(16, IFF_TAP | IFF_NO_PI, true);
  if (libc.ioctl(descriptor, TUNSETIFF, request) < 0) throw new Error(`cannot create the TAP device ${name}`);
  return descriptor;
}

/** Waits until a descriptor is readable. A timeout of -1 waits indefinitely. */
function readable(descriptors: readonly number[], timeoutMs: number): number[] {
  // The upper half of the second word of a `struct pollfd` receives the events.
  const entries = new Int32Array(descriptors.flatMap((descriptor) => [descriptor, POLLIN]));
  libc.poll(entries, descriptors.length, timeoutMs);
  return descriptors.filter((_, index) => entries[2 * index + 1]! >>> 16 !== 0);
}

const [left, right] = Deno.args.map(createTap) as [number, number];
const frames: { readonly dueMs: number; readonly to: number; readonly bytes: Uint8Array<ArrayBuffer> }[] = [];
const buffer = new Uint8Array(65_536);
let delayMs = 0;

while (true) {
  const waitMs = frames[0] === undefined ? -1 : Math.max(0, Math.ceil(frames[0].dueMs - performance.now()));
  for (const from of readable([STDIN, left, right], waitMs)) {
    const length = libc.read(from, buffer, buffer.length);
    if (length <= 0) Deno.exit(0);
    const bytes = buffer.slice(0, length);
    if (from === STDIN) {
      delayMs = Number(new TextDecoder().decode(bytes));
      console.log();
    } else frames.push({ dueMs: performance.now() + delayMs, to: from === left ? right : left, bytes });
  }
  while (frames[0] !== undefined && frames[0].dueMs <= performance.now()) {
    const { to, bytes } = frames.shift()!;
    libc.write(to, bytes, bytes.length);
  }
}
