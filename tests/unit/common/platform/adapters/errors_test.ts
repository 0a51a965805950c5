import assert from "node:assert/strict";
import { diskError, onDisk } from "../../../../../src/common/platform/adapters/disk/disk_errors.ts";
import {
  fetchError,
  networkError,
  plainHost,
} from "../../../../../src/common/platform/adapters/network/network_errors.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { NotSentError } from "../../../../../src/common/platform/http.ts";

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

Deno.test("a disk error names the action and the path once, and quotes the reason", () => {
  const cause = systemError("ENOENT", "ENOENT: no such file or directory, open '/data/it's here'");
  const { code, path, message } = diskError("open", "/data/it's here", cause);
  assert.deepEqual([code, path], ["not-found", "/data/it's here"]);
  assert.equal(message, "open /data/it's here: ENOENT: no such file or directory");
});

Deno.test("equivalent file errors of node:fs and Deno map to the same DiskError code", () => {
  const codes = {
    "no-space": [systemError("ENOSPC", ""), systemError("EDQUOT", "")],
    "denied": [systemError("EACCES", ""), systemError("EROFS", ""), new Deno.errors.PermissionDenied("")],
    "exists": [systemError("EEXIST", ""), new Deno.errors.AlreadyExists("")],
    "not-a-directory": [systemError("ENOTDIR", ""), new Deno.errors.NotADirectory("")],
    "not-found": [new Deno.errors.NotFound("")],
    "io": [systemError("EIO", ""), systemError("EISDIR", ""), new Error("anything"), "a string", null],
  };
  for (const [code, causes] of Object.entries(codes)) {
    for (const cause of causes) assert.equal(diskError("use", "/x", cause).code, code, String(cause));
  }
});

Deno.test("a DiskError thrown inside another disk operation is rethrown without being wrapped again", () => {
  const inner = new DiskError("no-space", "/x", "write /x: full");
  assert.throws(() =>
    onDisk("replace", "/y", () => {
      throw inner;
    }), inner);
});

Deno.test("a network error names the action and the address", () => {
  const cause = systemError("ECONNREFUSED", "Connection refused (os error 111)");
  const { code, message } = networkError("connect to", { host: "10.0.0.1", port: 9092 }, cause);
  assert.equal(code, "refused");
  assert.equal(message, "connect to 10.0.0.1:9092: connection refused");
});

Deno.test("equivalent network errors of Node.js and Deno map to the same NetworkError code", () => {
  const codes = {
    "reset": [systemError("ECONNRESET", ""), systemError("EPIPE", ""), new Deno.errors.BrokenPipe("")],
    "address-in-use": [systemError("EADDRINUSE", ""), new Deno.errors.AddrInUse("")],
    "unresolved": [systemError("ENOTFOUND", ""), new Error("failed to lookup address information: no")],
    "closed": [new Deno.errors.BadResource(""), new Deno.errors.Interrupted("")],
    "timeout": [systemError("ETIMEDOUT", ""), new Deno.errors.TimedOut("")],
    "io": [systemError("EADDRNOTAVAIL", ""), new Error("anything"), undefined],
  };
  for (const [code, causes] of Object.entries(codes)) {
    for (const cause of causes) assert.equal(networkError("use", { host: "h", port: 1 }, cause).code, code);
  }
});

Deno.test("an HTTP failure before the request was sent becomes a NotSentError, and a later failure does not, on every runtime", () => {
  const deno = (step: string) =>
    new Error(`error sending request for url (https://h/certificates): client error ${step}`);
  const notSent = [
    ...["ECONNREFUSED", "ENOTFOUND", "EHOSTUNREACH", "EPROTO", "ERR_SSL_WRONG_VERSION_NUMBER"].map((code) =>
      systemError(code, "")
    ),
    systemError("DEPTH_ZERO_SELF_SIGNED_CERT", "self-signed certificate"),
    systemError(
      "ECONNRESET",
      "Client network socket disconnected before secure TLS connection was established",
    ),
    deno("(Connect): tls handshake eof"),
  ];
  const maybeSent = [
    systemError("ECONNRESET", "The socket connection was closed unexpectedly"),
    systemError("UND_ERR_SOCKET", "other side closed"),
    systemError("ERR_SSL_DECRYPTION_FAILED_OR_BAD_RECORD_MAC", "bad record mac"),
    deno("(SendRequest): connection closed before message completed"),
  ];
  for (const cause of [...notSent, ...maybeSent]) {
    const error = fetchError(new TypeError("fetch failed", { cause }));
    assert.equal(error instanceof NotSentError, notSent.includes(cause), error.message);
  }
});

Deno.test("an unrecognized network error gets code io and keeps its original message", () => {
  const { code, message } = networkError(
    "read from",
    { host: "h", port: 1 },
    systemError("EWEIRD", "odd things"),
  );
  assert.deepEqual([code, message], ["io", "read from h:1: odd things"]);
});

Deno.test("an IPv4-mapped peer address is reported as IPv4", () => {
  assert.equal(plainHost("::ffff:10.1.2.3"), "10.1.2.3");
  for (const host of ["::1", "::", "10.1.2.3", "2001:db8::ffff:1", "localhost"]) {
    assert.equal(plainHost(host), host);
  }
});
