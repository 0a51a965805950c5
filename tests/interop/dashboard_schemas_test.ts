/** Records that have schemas, in a real browser: decoded, with the schema beside them. */

import assert from "node:assert/strict";
import { BROWSER, sharedBrowser } from "../harness/browser.ts";
import { requires } from "../harness/requires.ts";
import { startNode } from "../harness/node.ts";
import { REST_CONFIGS } from "../harness/rest.ts";

const borrowBrowser = sharedBrowser();

requires(BROWSER).test({
  name: "the dashboard shows a record decoded, with the subject, version and text of its schema",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    const { rest } = node;
    const schema = JSON.stringify({
      type: "record",
      name: "Order",
      doc: "<img src=x onerror=alert(1)>",
      fields: [{ name: "id", type: "long" }, { name: "note", type: "string" }],
    });
    const value = { id: 1, note: "<b>paid</b>" };
    // As text: a JavaScript number would not have all digits.
    const text = JSON.stringify({ value, valueSchema: { schema, subject: "<i>named</i>" } })
      .replace('"id":1', '"id":9007199254740993');
    assert.equal((await rest.ask("POST", "/topics/t/produce", { text })).status, 200);
    await rest.done("POST", "/topics/t/produce", { value: "plain" });

    await using browser = await borrowBrowser();
    const { page, complaints } = await browser.show();
    const { port } = node.node.httpAddress!;
    await page.goto(`http://127.0.0.1:${port}/#/topics/t/records`);
    await page.getByLabel("Value contains").fill("PAID");
    await page.getByRole("button", { name: "Search", exact: true }).click();
    await page.getByText("1 match; read all 2 records").waitFor();
    const row = page.locator("tr.record");
    assert.equal(await row.locator(".value").innerText(), '{"id":9007199254740993,"note":"<b>paid</b>"}');
    await row.locator("td.key").click();
    const detail = page.locator("tr.detail");
    await detail.getByText("<i>named</i>, version 1 · Avro · id 1").waitFor();
    await detail.locator("pre.json").nth(1).waitFor();
    const [shown, ofSchema] = await detail.locator("pre.json").allInnerTexts();
    assert.equal(shown, '{\n  "id": 9007199254740993,\n  "note": "<b>paid</b>"\n}');
    assert.deepEqual(JSON.parse(ofSchema!), JSON.parse(schema));

    await rest.done("POST", "/subjects/t-value/versions", { schema });
    await page.getByRole("button", { name: "Send a record" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Write the value with the schema t-value").waitFor();
    const send = async (value: string) => {
      await dialog.getByLabel("Value", { exact: true }).fill(value);
      await dialog.getByRole("button", { name: "Send" }).click();
    };
    await send("x");
    await dialog.getByText("The value is not JSON").waitFor();
    await send('{"id":9007199254740993,"note":""}');
    await dialog.getByText("at offset 2").waitFor();
    const sent = await (await rest.request("GET", "/topics/t/partitions/0/consume?offset=2")).text();
    assert.ok(sent.includes('"decodedValue":{"id":9007199254740993,"note":""}'), sent);
    assert.deepEqual(complaints, []);
  },
});

requires(BROWSER).test({
  name:
    "editing a Protobuf record in the dashboard keeps its message type, and warns that an unknown field is dropped",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    const { rest } = node;
    const schema = 'syntax = "proto3"; message Charge { string s = 1; } message Refund { string s = 2; }';
    await rest.done("POST", "/subjects/t-value/versions", { schemaType: "PROTOBUF", schema });
    const refund = "\0\0\0\0\x01\x02\x02\x12\x03";
    await rest.done("POST", "/topics/t/produce", { value: `${refund}old\x18\x07` });

    await using browser = await borrowBrowser();
    const { page } = await browser.show();
    await page.goto(`http://127.0.0.1:${node.node.httpAddress!.port}/#/topics/t/records`);
    await page.locator("tr.record td.key").click();
    await page.getByRole("button", { name: "Send again", exact: true }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("textbox", { name: "Value", exact: true }).fill('{"s":"new"}');
    await dialog.getByText(/keeps only what this JSON shows.*field 3/).waitFor();
    await dialog.getByRole("button", { name: "Send" }).click();
    await dialog.getByText("Sent to t.").waitFor();
    const { records } = await rest.done("GET", "/topics/t/partitions/0/consume?offset=1");
    assert.equal(records[0].value, `${refund}new`);
  },
});

requires(BROWSER).test({
  name: "a 64-bit Avro long edited in the dashboard is stored with exactly the digits that were entered",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    const { rest } = node;
    const text = '{"value":1798445024164000001,"valueSchema":{"schema":"\\"long\\""}}';
    await rest.ask("POST", "/topics/avro/produce", { text });
    await rest.done("POST", "/topics/plain/produce", { valueBase64: "AAAAAAAAAAc=" });

    await using browser = await borrowBrowser();
    const edit = async (topic: string, query: string, [shown, typed]: readonly [string, string]) => {
      const { page } = await browser.show();
      await page.goto(`http://127.0.0.1:${node.node.httpAddress!.port}/#/topics/${topic}/records${query}`);
      await page.locator("tr.record td.key").click();
      await page.getByRole("button", { name: "Send again", exact: true }).click();
      const dialog = page.getByRole("dialog");
      const editor = dialog.getByRole("textbox", { name: "Value", exact: true });
      assert.equal(await editor.inputValue(), shown);
      await editor.fill(typed);
      await dialog.getByRole("button", { name: "Send" }).click();
      await dialog.getByText(`Sent to ${topic}.`).waitFor();
      const response = await rest.request("GET", `/topics/${topic}/records${query}`);
      assert.match(await response.text(), new RegExp(`"decodedValue":${typed}\\b`));
    };
    await edit("avro", "", ["1798445024164000001", "1798445024164000000"]);
    await edit("plain", "?valueAs=long", ["7", "8"]);
  },
});

requires(BROWSER).test({
  name:
    "editing only a record's key in the dashboard keeps the value's bytes, whichever type the value is displayed as",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    const { rest } = node;
    await using browser = await borrowBrowser();
    // A NaN with a payload, which is no UTF-8 and has the wrong length for an int.
    const valueBase64 = "//gAAAAAAAc=";
    for (const type of ["double", "long", "int", "hex", "string"]) {
      await rest.done("POST", `/topics/${type}/produce`, { key: "old", valueBase64 });
      const { page } = await browser.show();
      const port = node.node.httpAddress!.port;
      await page.goto(`http://127.0.0.1:${port}/#/topics/${type}/records?valueAs=${type}`);
      await page.locator("tr.record td.key").click();
      await page.getByRole("button", { name: "Send again", exact: true }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByRole("textbox", { name: "Key", exact: true }).fill("new");
      await dialog.getByRole("button", { name: "Send" }).click();
      await dialog.getByText(`Sent to ${type}.`).waitFor();
      const { records } = await rest.done("GET", `/topics/${type}/partitions/0/consume?offset=1`);
      assert.deepEqual([records[0].key, records[0].valueBase64], ["new", valueBase64], type);
    }
  },
});

requires(BROWSER).test({
  name: "when a live tail's offset no longer exists, the dashboard shows the offset at which it continues",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    await node.rest.done("POST", "/topics/t/produce", { value: "a" });
    await using browser = await borrowBrowser();
    const { page } = await browser.show();
    const body = 'event: reset\ndata: {"partition":0,"from":1,"to":5}\n\n';
    await page.route(
      /\/topics\/t\/stream/,
      (route) => route.fulfill({ contentType: "text/event-stream", body }),
    );
    await page.goto(`http://127.0.0.1:${node.node.httpAddress!.port}/#/topics/t/records?from=follow`);
    await page.getByText(/Partition 0 no longer has offset 1.* continues at offset 5/).waitFor();
  },
});

requires(BROWSER).test({
  name: "a record resent from the dashboard goes to the same partition as existing records with its key",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    const { rest } = node;
    const records = Array.from({ length: 30 }, (_, n) => ({ key: `k${n}`, value: "old" }));
    const topics = { plain: ["librdkafka", "delete"], table: ["sarama", "compact"] };
    for (const [topic, [hash, policy]] of Object.entries(topics)) {
      await rest.done("POST", `/topics/${topic}`, { partitions: 5, configs: { "cleanup.policy": policy } });
      await rest.done("POST", `/topics/${topic}/produce?partitioner=${hash}`, { records });
    }
    await using browser = await borrowBrowser();
    const { page } = await browser.show();
    await page.goto(`http://127.0.0.1:${node.node.httpAddress!.port}/#/topics/plain/records`);
    await page.locator("tr.record td.key").getByText("k1", { exact: true }).click();
    await page.getByRole("button", { name: "Send again", exact: true }).click();
    const dialog = page.getByRole("dialog");
    for (const [topic, key] of [["table", "k1"], ["plain", "k2"], ["table", "k3"]] as const) {
      await dialog.getByLabel("To topic").selectOption(topic);
      await dialog.getByRole("textbox", { name: "Key", exact: true }).fill(key);
      await dialog.getByRole("button", { name: "Send" }).click();
      await dialog.getByText(`Sent to ${topic}.`).waitFor();
      const [one, other] = (await rest.done("GET", `/topics/${topic}/records?filter=key=="${key}"`)).records;
      assert.equal(one.partition, other.partition, `${key} in ${topic}`);
    }
  },
});
