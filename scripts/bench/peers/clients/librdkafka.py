"""A continuous load from librdkafka with its default configs. ../load_client.ts describes the commands."""

import json
import os
import sys
import threading

from confluent_kafka import Producer


class Load:
    def __init__(self, spec):
        self.sent = 0
        self.failure = None
        self.is_running = True
        # A Python callback for every acknowledged record would make the interpreter the limit.
        reports = {"delivery.report.only.error": True, "on_delivery": self.on_delivery}
        self.producer = Producer({**spec["connection"], **reports})
        self.thread = threading.Thread(target=self.produce, args=(spec["topic"], os.urandom(spec["recordBytes"])), daemon=True)
        self.thread.start()

    def on_delivery(self, error, _message):
        self.failure = error or self.failure

    def produce(self, topic, value):
        while self.is_running:
            try:
                self.producer.produce(topic, value)
                self.sent += 1
            except BufferError:
                self.producer.poll(0.01)

    def sample(self):
        self.producer.poll(0)
        if self.failure is not None:
            return {"error": str(self.failure)}
        acknowledged = self.sent - len(self.producer)
        return {"producedRecords": acknowledged, "backlogRecords": 0, "consumerLag": 0, "p50Ms": 0, "p99Ms": 0}

    def stop(self):
        self.is_running = False
        self.thread.join()
        self.producer.flush()
        response = self.sample()
        del self.producer
        return response


for line in sys.stdin:
    request = json.loads(line)
    if request["command"] == "start":
        load, response = Load(request), {}
    else:
        response = {"sample": load.sample, "stop": load.stop}[request["command"]]()
    print(json.dumps(response), flush=True)
