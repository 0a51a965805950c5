"""Aborts one transaction, commits another, and commits a group's offset, at the address in the first argument."""

import sys

from confluent_kafka import Consumer, Producer, TopicPartition

TIMEOUT_SECONDS = 120

producer = Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "shop"})
producer.init_transactions(TIMEOUT_SECONDS)
for value, end in (("abort", producer.abort_transaction), ("commit", producer.commit_transaction)):
    producer.begin_transaction()
    producer.produce("payments", value)
    producer.flush(TIMEOUT_SECONDS)
    end(TIMEOUT_SECONDS)

consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "billing"})
consumer.commit(offsets=[TopicPartition("orders", 0, 2)], asynchronous=False)
consumer.close()
