"""Ordinary uses of a broker. Prints "running" while a deployed group still runs, and exits when its input closes."""

import socket
import sys
import uuid

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient

CONFIG = {"bootstrap.servers": sys.argv[1]}
PARTITIONS = 6


def consumer(group):
    client = Consumer({**CONFIG, "group.id": group, "auto.offset.reset": "earliest", "heartbeat.interval.ms": 100})
    client.subscribe(["orders"])
    return client


def restart_a_transactional_producer():
    for _ in range(3):
        producer = Producer({**CONFIG, "transactional.id": "payments"})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("payments", "paid")
        producer.commit_transaction()


def run_a_batch_job():
    for day in range(3):
        job = consumer(f"report-{uuid.uuid4()}")
        job.commit(job.poll(60), asynchronous=False)
        job.close()
        output = Producer(CONFIG)
        output.produce(f"report-2026010{day}", "done")
        output.flush()


def probe_and_idle():
    host, port = sys.argv[1].split(":")
    for _ in range(25):
        socket.create_connection((host, int(port))).close()
        AdminClient(CONFIG).list_topics("orders", timeout=60)
    Producer({**CONFIG, "client.id": "idle"}).list_topics("orders", timeout=60)


def settle(members):
    while not all(one.assignment() for one in members) or sum(len(one.assignment()) for one in members) != PARTITIONS:
        for member in members:
            member.poll(0.02)


def deploy():
    members = [consumer("billing") for _ in range(3)]
    settle(members)
    for _ in range(3):
        members.append(consumer("billing"))
        settle(members)
        members.pop(0).close()
        settle(members)
    return members


probe_and_idle()
restart_a_transactional_producer()
run_a_batch_job()
running = deploy()
print("running", flush=True)
sys.stdin.read()
for member in running:
    member.close()
