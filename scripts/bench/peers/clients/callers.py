"""Callers that each wait for their record's acknowledgement before they send the next one.

Usage: callers.py BOOTSTRAP TOPIC CALLERS RECORD_BYTES LINGER_MS SECONDS

Prints the number of acknowledged records, their p99 latency and the time taken, as JSON.
"""

import json
import os
import sys
import time
from functools import partial

from confluent_kafka import Producer

bootstrap, topic, callers, record_bytes, linger_ms, seconds = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "acks": "all", "linger.ms": linger_ms, "log_level": 0})
producer.list_topics(topic)
value = os.urandom(int(record_bytes))
latencies = []
began = time.monotonic()
deadline = began + float(seconds)


def call():
    producer.produce(topic, value, os.urandom(4), on_delivery=partial(on_delivery, time.monotonic()))


def on_delivery(sent, error, _message):
    if error is not None:
        sys.exit(str(error))
    now = time.monotonic()
    latencies.append(now - sent)
    if now < deadline:
        call()


for _ in range(int(callers)):
    call()
while len(producer) > 0:
    producer.poll(0.1)
taken = time.monotonic() - began
p99 = sorted(latencies)[int(len(latencies) * 0.99)]
print(json.dumps({"records": len(latencies), "seconds": taken, "p99Ms": p99 * 1000}))
