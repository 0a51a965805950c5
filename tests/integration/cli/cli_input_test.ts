/** The input forms of `sluice produce`, patterns of topics, contexts, and files as people save them. */

import assert from "node:assert/strict";
import { loadConfig } from "../../../src/common/config/sources/load.ts";
import { bootstrapOf, sharedBroker, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";

const shared = sharedBroker({ configs: { "offsets.topic.num.partitions": 1 } });
const folder = temporaryDirectory();
const run = commands(shared).run;

async function done(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(words);
  assert.equal(code, 0, stderr);
  return stdout;
}

function saved(name: string, content: string | Uint8Array): string {
  Deno.writeFileSync(
    `${folder}/${name}`,
    typeof content === "string" ? new TextEncoder().encode(content) : content,
  );
  return `${folder}/${name}`;
}

let topics = 0;

/** Produces to a new topic; the result has its records as `KEY=VALUE`. */
async function produced(flags: readonly string[], content?: string | Uint8Array, format = "%k=%v") {
  const topic = `input-${++topics}`;
  await done("topic", "create", topic);
  const file = content === undefined ? [] : ["-f", saved("input", content)];
  const { code, stderr } = await run(["produce", topic, ...flags, ...file]);
  const records = (await done("consume", topic, "--exit", "--format", `${format}\\0`)).split("\0").slice(
    0,
    -1,
  );
  return { code, stderr, records, topic };
}

const CSV = ["--format", "csv", "--key-column", "id", "--json-column", "n"];

Deno.test("produce parses CSV input into the same records with different delimiters, line endings and encodings", async () => {
  const text = 'id,note,n\n007,"a ""b"";\tü",9007199254740993\n\n,,\n8,,\n';
  const withDelimiter = (sign: string) => text.replaceAll(",", sign);
  const wide = new Uint8Array(new Uint16Array([...`\ufeff${text}`].map((one) => one.charCodeAt(0))).buffer);
  const ends = ["\r\n", "\r", ",\n"].map((end) => text.replaceAll("\n", end));
  for (
    const content of [
      text,
      withDelimiter(";"),
      withDelimiter("\t"),
      `\ufeff\n${text}`.trimEnd(),
      wide,
      ...ends,
    ]
  ) {
    const { records, stderr } = await produced(CSV, content);
    assert.deepEqual(
      records,
      ['007={"id":"007","note":"a \\"b\\";\\tü","n":9007199254740993}', '8={"id":"8","note":"","n":null}'],
      stderr,
    );
  }
  const quoted = await produced(["--format", "csv"], 'email\na\n\n""\r\n\r\nb\n', "%v");
  assert.deepEqual(quoted.records, ['{"email":"a"}', '{"email":""}', '{"email":"b"}']);
  const long = await produced(CSV, `id,n,text\n${`1,2,"${"é\n".repeat(100)}"\n`.repeat(2_000)}`);
  assert.deepEqual([long.records.length, new Set(long.records).size], [2_000, 1]);
});

Deno.test("produce stores nothing of a malformed file, and reports the row or line and the cause", async () => {
  const json = ["--format", "json"];
  const cases: readonly (readonly [readonly string[], string | Uint8Array, RegExp])[] = [
    [CSV, "id,n\n1,2\n1,2,3\n4,5", /row 3: the header line has 2 columns, and this row has 3/],
    [CSV, "id;n\n1;2,5", /row 2: column "n": "2,5" is not JSON/],
    [CSV, 'id,n\n1,2\n"3,4\n5,6', /row 3: a cell has no closing quote/],
    [
      CSV,
      `id,n\n${"1,2\n".repeat(20)}"3,4`,
      /row 22: a cell has no closing quote.*all later ones were not sent/,
    ],
    [CSV, 'id,n\n1,2\n3"x,4\n5,6\n', /row 3: a cell has a quote/],
    [CSV, Uint8Array.from('id,n\n1,"2"\n\xfc,4\n5,6', (one) => one.charCodeAt(0)), /row 3: .*UTF-8/],
    [json, '[{"id":1}]', /field "id" is an unknown field.*wrap it/],
    [CSV, "Prices\nid,n\n1,2", /row 1: unknown column "n"; the header line has Prices/],
    [CSV, '"name","n"\n', /unknown column "id"; the header line has name, n/],
    [CSV, "id,n,id\n1,2,3", /the column "id" twice/],
    [CSV, "id,n;x\n1,2", /choose one with --delimiter/],
    [CSV, Uint8Array.of(105, 100, 44, 110, 10, 0xfc, 44, 49), /save it as UTF-8/],
    [[], '{\r\n  "id": 7\r\n}\r\n', /line 1: this is JSON over several lines/],
    [[], '\n[{"id": 7,\n  "n": 1}]', /line 2: this is JSON over several lines/],
    [[], "one\rtwo\r", /line 1: this file has CR line endings.*--whole/],
    [json, '[{"value":1},7,{"value":2}]', /object 2: expected an object/],
    [json, '[{"value":1},{"value":', /object 2: .*ends before its last bracket/],
    [["--whole"], "x".repeat(1_100_000), /input 1 is longer than/],
  ];
  for (const [flags, content, expected] of cases) {
    const { code, stderr, records } = await produced(flags, content);
    assert.match(stderr, expected);
    assert.deepEqual([code, records.length], [1, 0], stderr);
  }
  for (
    const flags of [["--value", "a", "--whole"], ["-n", "2"], ["--key-column", "a"], ["--template", "{{m}}"]]
  ) {
    assert.equal((await run(["produce", "never", ...flags])).code, 2, flags.join(" "));
  }
});

Deno.test("produce --format json accepts a JSON array and pretty-printed objects that span several lines", async () => {
  const records = [{ key: "a", value: { text: '"],[\\' } }, { value: [1] }];
  const pretty = records.map((one) => JSON.stringify(one, null, 2)).join("\r\n");
  for (const content of [JSON.stringify(records), JSON.stringify(records, null, 2), pretty]) {
    assert.deepEqual((await produced(["--format", "json"], content)).records, [
      'a={"text":"\\"],[\\\\"}',
      "=[1]",
    ]);
  }
});

Deno.test("produce stores a whole file as one record with --whole, each --value as a record, and generates records from --template", async () => {
  const bytes = Uint8Array.of(0xff, 0xfe, 10, 13, 0);
  assert.deepEqual((await produced(["--whole", "--key", "k"], bytes, "%k=%v{hex}")).records, [
    "k=fffe0a0d00",
  ]);
  assert.deepEqual((await produced(["--value", "a\nb", "--value", ""])).records, ["=a\nb", "="]);
  const { records } = await produced([
    "--template",
    '{{n}}:{"a":{{random 7 7}}}{{pick x}} {{uuid}}',
    "-k",
    ":",
    "-n",
    "1001",
  ]);
  assert.match(
    records[1000]!,
    /^1001=\{"a":7\}x [\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/,
  );
  assert.equal(new Set(records.map((one) => one.slice(-36))).size, 1001);
});

Deno.test("produce --no-register writes Protobuf without a schema id prefix and registers no schema", async () => {
  const file = saved("a.proto", 'syntax = "proto3"; message A { int32 id = 1; } message B { int32 id = 2; }');
  for (const [message, hex] of [["A", "0807"], ["B", "1007"]] as const) {
    const flags = ["--schema", file, "--no-register", "--message", message, "--value", '{"id":7}'];
    assert.deepEqual((await produced(flags, undefined, "%v{hex}")).records, [hex]);
  }
  assert.equal(await done("topic", "list", "_schemas"), "");
});

Deno.test("consume --json-values embeds JSON objects and numbers as JSON, and prints other values as strings", async () => {
  const { topic } = await produced([], '{"n": 9007199254740993}\n1.50\n"a"\nnull\n{no\n');
  const lines = (await done("consume", topic, "--exit", "--format", "json", "--json-values")).trimEnd().split(
    "\n",
  );
  assert.deepEqual(
    lines.map((line) => /"value":(.*),"headers"/.exec(line)![1]),
    ['{"n":9007199254740993}', "1.50", '"\\"a\\""', '"null"', '"{no"'],
  );
});

Deno.test("topic list, describe and delete accept glob and regex patterns, and deleting by pattern requires confirmation", async () => {
  await done("topic", "create", "eu.a", "eu.b", "eu-c");
  const names = async (...words: string[]) => (await done("topic", ...words)).match(/^\S+/gm);
  assert.deepEqual(await names("list", "eu.*"), ["eu.a", "eu.b"]);
  assert.deepEqual(await names("describe", "^eu.[ac]$", "eu.a"), ["eu-c", "eu.a"]);
  assert.match((await run(["topic", "delete", "eu*"])).stderr, /add --yes to delete 3 topics/);
  assert.equal((await run(["topic", "delete", "eu*"], { isTerminal: true, input: "\n" })).code, 1);
  assert.equal((await run(["topic", "delete", "eu.?"], { isTerminal: true, input: "y\n" })).code, 0);
  assert.deepEqual(await names("list", "eu*"), ["eu-c"]);
  await done("topic", "delete", "eu*", "--yes");
  await done("topic", "delete", "eu*", "--if-exists");
});

Deno.test("topic analyze --last counts only the batches in that period, and group clone copies a group's committed offsets", async () => {
  const { topic } = await produced(["--format", "json", "--value", '{"value":"old","timestamp":1}']);
  for (const size of [100, 100, 1_000]) await done("produce", topic, "--value", "x".repeat(size));
  const [found] = JSON.parse(await done("topic", "analyze", topic, "--last", "1h", "-o", "json"));
  assert.deepEqual(
    [found.records, found.batches, found.medianBatchBytes, found.maxBatchBytes],
    [3, 3, 170, 1_070],
  );

  await run(["group", "import"], {
    input: JSON.stringify([{ group: "one", topic, partition: 0, offset: 2 }]),
  });
  await done("group", "clone", "one", "--to", "two");
  assert.equal(JSON.parse(await done("group", "export", "two")).offset, 2);
  assert.match((await run(["group", "clone", "one", "--to", "two"])).stderr, /already has offsets/);
});

Deno.test("--context overrides SLUICE_BOOTSTRAP and SLUICE_CONTEXT, and quotes around values in the context's file are removed", async () => {
  const env = { XDG_CONFIG_HOME: folder, SLUICE_BOOTSTRAP: "not:an:address", SLUICE_CONTEXT: "other" };
  Deno.mkdirSync(`${folder}/sluice`);
  saved(
    "sluice/here.properties",
    `bootstrap.servers="${bootstrapOf(shared.address)}"\rsecurity.protocol='PLAINTEXT'`,
  );
  const list = (...words: string[]) => runCommand(["topic", "list", "--context", ...words], { env });
  assert.equal((await list("here")).stdout, await done("topic", "list"));
  assert.match((await list("there")).stderr, /unknown context "there"; there are here/);
  assert.match((await list("here", "--config", "other.properties")).stderr, /cannot be used together/);
});

Deno.test("the CLI treats kcat's sasl.mechanisms as an alias of sasl.mechanism", async () => {
  const errorOf = async (name: string) =>
    (await run(["topic", "list", "-X", "security.protocol=SASL_PLAINTEXT", `-X${name}=NONE`])).stderr;
  assert.match(await errorOf("sasl.mechanisms"), /NONE/);
  assert.equal(await errorOf("sasl.mechanisms"), await errorOf("sasl.mechanism"));
});

Deno.test("kcat's sasl.username and sasl.password authenticate a command", async () => {
  const password = 'se"cret123';
  await using broker = await startBroker({
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT",
      "sasl.enabled.mechanisms": "PLAIN",
      "listener.name.plaintext.plain.sasl.jaas.config":
        `org.apache.kafka.common.security.plain.PlainLoginModule required user_ann='${password}';`,
    },
  });
  const list = (secret: string) => {
    const configs =
      `security.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=ann\nsasl.password=${secret}`;
    return runCommand([
      "topic",
      "list",
      "--config",
      saved("kcat.conf", configs),
      "-b",
      bootstrapOf(broker.address),
    ]);
  };
  assert.deepEqual(await list(password), { code: 0, stdout: "", stderr: "" });
  assert.equal((await list("wrong")).code, 1);
});

Deno.test("quotes around a broker config value are stripped, except in a password or a log.dirs path that exists with the quotes", async () => {
  const content = `num.partitions="3"\nlog.dirs="data"\nssl.key.password="x"`;
  const load = (readFile: (path: string) => Uint8Array) =>
    loadConfig({ file: { name: "a.properties", content }, readFile });
  const { config, warnings } = await load((path) => Deno.readFileSync(`${folder}/${path}`));
  assert.deepEqual(
    [config.get("num.partitions"), config.get("log.dirs"), config.get("ssl.key.password")],
    [3, ["data"], '"x"'],
  );
  assert.match(warnings.join(), /^ssl.key.password: the quotes are part of the value/);
  assert.deepEqual((await load(() => new Uint8Array())).config.get("log.dirs"), ['"data"']);
});

Deno.test("produce --acks 0 keeps its batches under a small max.message.bytes, so that all records are stored", async () => {
  await done("topic", "create", "small", "-p1", "-c", "max.message.bytes=1000");
  await done("produce", "small", "--acks", "0", "--count", "2000", "--template", "{{n}}");
  await run(["produce", "small", "--acks", "0"], { input: "line\n".repeat(2000) });
  await done("consume", "small", "--count", "4000", "--idle-timeout", "10s");
});

Deno.test("produce reads the files of pandas and R, whose first column has no name", async () => {
  const files = [
    ",sku\n1,007\n2,008\n",
    '"","sku"\n"1","007"\n"2","008"\n',
    '"sku"\t"n"\n"1"\t"007"\t1\n"2"\t"008"\t1\n',
  ];
  for (const file of files) {
    const { records } = await produced(["--format", "csv", "--key-column", "index"], file);
    assert.deepEqual(records.map((one) => one.replace(',"n":"1"', "")), [
      '1={"index":"1","sku":"007"}',
      '2={"index":"2","sku":"008"}',
    ]);
  }
  assert.deepEqual((await produced(["--format", "csv"], ",index\n0,a\n")).records, [
    '={"_index":"0","index":"a"}',
  ]);
  assert.match((await produced(["--format", "csv"], "a,,b\n1,2,3\n")).stderr, /column 2 has no name/);
  const lacksName = await produced(["--format", "csv"], '"id","name"\n"1","Ann","ann@example.org"\n');
  assert.match(lacksName.stderr, /row 2: /);
  assert.deepEqual(lacksName.records, []);
});

Deno.test("a quote in TSV is text unless it encloses a cell", async () => {
  const cells = ['5" disk', '"Hello" she said', '"open', '"too', '"quoted\t""x""\ny"', '"last', "end"];
  const { records } = await produced(
    ["--format", "csv"],
    `n\ttext\r\n${cells.map((one) => `1\t${one}\r\n`).join("")}`,
    "%v",
  );
  assert.deepEqual(records.map((one) => JSON.parse(one).text), cells.with(4, 'quoted\t"x"\ny'));
  const mixed = await produced(
    ["--format", "csv", "--key-column", "k"],
    'k\tv\n"ann"\t"5\\" disk"\n"b""en"\t5"\n',
  );
  assert.deepEqual(mixed.records, ['ann={"k":"ann","v":"5\\" disk"}', 'b"en={"k":"b\\"en","v":"5\\""}']);
  for (const between of ["2\tx", "2\tx\n\tno key yet", "2\tx\t", ""]) {
    const merged = await produced(["--format", "csv"], `k\tv\n1\t"Heroes\n${between}\n3\tdisk 5"\n`);
    assert.match(merged.stderr, /row 2: .* these lines could also be rows/);
    assert.deepEqual(merged.records, []);
  }
  const table = await produced(["--format", "csv"], 'k\tv\n1\t"Prices\ntea\t3\nin euros"\n', "%v");
  assert.deepEqual(table.records.map((one) => JSON.parse(one).v), ["Prices\ntea\t3\nin euros"]);
  for (const end of ['"first line\nname\tval', '"He said ""hi"" and th', '"first line\r\n']) {
    const cut = await produced(["--format", "csv"], `k\tv\n1\t${end}`);
    assert.match(cut.stderr, /row 2: a cell has no closing quote/);
    assert.deepEqual(cut.records, []);
  }
  const trace = await produced(["--format", "csv"], 'k\tv\n1\t"Error\n\tat a\n\tat b"\n', "%v");
  assert.deepEqual(trace.records.map((one) => JSON.parse(one).v), ["Error\n\tat a\n\tat b"]);
});

Deno.test("produce reads several files in their order, and stores nothing if one is missing or invalid", async () => {
  const [first, second] = [saved("1.csv", "id,n\na,1"), saved("2.csv", "\ufeffn;id\r\n2;b\r\n")];
  assert.deepEqual((await produced([...CSV, first, second])).records, [
    'a={"id":"a","n":1}',
    'b={"n":2,"id":"b"}',
  ]);
  const lines = await produced(["-f", saved("1.txt", "a\nb"), "-f", saved("2.txt", "c\n")]);
  assert.deepEqual(lines.records, ["=a", "=b", "=c"]);
  assert.deepEqual((await produced(["-f", `${folder}/2.txt`, `${folder}/1.txt`])).records, [
    "=c",
    "=a",
    "=b",
  ]);
  assert.match(
    (await produced([`${folder}/2.txt`, "-f", `${folder}/1.txt`])).stderr,
    /the order of .* is unclear/,
  );
  for (
    const [last, reason] of [
      [saved("3.csv", "id,n\nc,x\n"), /3\.csv: row 2: column "n"/],
      [`${folder}/4.csv`, /4\.csv/],
    ] as const
  ) {
    const { code, stderr, records } = await produced([...CSV, first, last]);
    assert.match(stderr, reason);
    assert.deepEqual([code, records], [1, []]);
  }
});

Deno.test("produce splits records at another delimiter, and takes keys from a field of the values", async () => {
  assert.deepEqual((await produced(["--record-delimiter", "\\0", "-k", ":"], "a:1\r\n\0b:{\n\0")).records, [
    "a=1\r\n",
    "b={\n",
  ]);
  const { records } = await produced(
    ["--key-field", "user.id"],
    '{"user": {"id": 7}}\n\n{"user":{"id":"ann"}}\n',
  );
  assert.deepEqual(records, ['7={"user": {"id": 7}}', 'ann={"user":{"id":"ann"}}']);
  assert.match(
    (await produced(["--key-field", "id", "--format", "json"], "")).stderr,
    /cannot be used together/,
  );
});

Deno.test("connection options may stand before the command, also where --config means something else", async () => {
  const leading = [
    "-b",
    bootstrapOf(shared.address),
    "--timeout",
    "30s",
    "--config",
    saved("client.properties", "client.id=x\n"),
  ];
  const aliased = (line: string) => runCommand([...leading, ...line.split(" ")]);
  assert.equal((await aliased("topic create aliased --config retention.ms=5000")).code, 0);
  assert.match((await aliased("config list --topic aliased")).stdout, /retention.ms\t5000/);
  assert.equal((await aliased("help produce")).code, 0);
  for (
    const [line, reason] of [
      ["topic list -b other:1", /--bootstrap is given both before and after/],
      ["broker", /connects to no cluster/],
    ] as const
  ) {
    const { code, stderr } = await aliased(line);
    assert.match(stderr, reason);
    assert.equal(code, 2);
  }
});

Deno.test("a CSV column option matches a header in another letter case, unless that is ambiguous", async () => {
  assert.deepEqual((await produced(CSV, "ID,N\na,1\n")).records, ['a={"ID":"a","N":1}']);
  assert.deepEqual((await produced(CSV, "ID,id,n\na,b,1\n", "%k")).records, ["b"]);
  assert.match(
    (await produced(CSV, "ID,Id,n\na,b,1\n")).stderr,
    /ambiguous column "id"; the header line has ID, Id, n/,
  );
});

Deno.test("produce takes the delimiter of a CSV file from Excel's sep= line", async () => {
  for (const first of ["sep=|\n", "\ufeffSEP=|\r\n", '"sep=|"\r']) {
    const { records } = await produced(CSV, `${first}id|n\nsep=,|1\n`);
    const { stderr } = await produced(CSV, `${first}id|n\nsep=,|1\nshort\n`);
    assert.deepEqual(records, ['sep=,={"id":"sep=,","n":1}']);
    assert.match(stderr, /row 3/);
  }
});

Deno.test("produce reports an empty --value that cannot become a record", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const schema = ["--schema", saved("number.avsc", '"int"')];
  for (const flags of [schema, [...schema, "--key", "a"], ["-k", ":"], ["--format", "json"]]) {
    const { code, stderr } = await runCommand([
      "produce",
      "empty",
      "--value",
      "",
      ...flags,
      "-b",
      bootstrapOf(broker.address),
    ]);
    assert.equal(code, 1, stderr);
    assert.match(stderr, /value 1/);
  }
});
