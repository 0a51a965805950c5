// Many small services as franz-go clients. Each service has a topic "service-N", which must exist. One producer writes
// single records to it at random moments, and two groups of two members wait for them at the end of the log.
//
//	load BOOTSTRAP SERVICES RECORDS_PER_SECOND VARIANT [CA_FILE]
//
// The variants:
//   - plain: as above.
//   - secure: over TLS, with a SCRAM user for each service. Its name and password are the name of the topic.
//   - transactions: each record is a transaction, and the members read only committed records.
//   - shares: the groups are share groups.
//
// For each line on standard input, the program prints its totals as JSON, with the latencies since the previous line.
// It exits when standard input ends.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"log"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

const (
	valueBytes       = 300
	groupsPerService = 2
	membersPerGroup  = 2
)

var (
	acknowledged, received atomic.Int64
	started                = time.Now()
	variant                = os.Args[4]
	latencies              []time.Duration
	latenciesLock          sync.Mutex
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func numberArgument(position int) int {
	value, err := strconv.Atoi(os.Args[position])
	check(err)
	return value
}

func newClient(topic string, options ...kgo.Opt) *kgo.Client {
	if variant == "secure" {
		authority, err := os.ReadFile(os.Args[5])
		check(err)
		trusted := x509.NewCertPool()
		trusted.AppendCertsFromPEM(authority)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}),
			kgo.SASL(scram.Auth{User: topic, Pass: topic}.AsSha256Mechanism()))
	}
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(os.Args[1]), kgo.DisableClientMetrics())...)
	check(err)
	return client
}

// The gaps between records are exponentially distributed, as those between independent events are.
func runProducer(topic string, meanGap time.Duration) {
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(topic),
		kgo.ProducerLinger(5 * time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
	}
	if variant == "transactions" {
		options = append(options, kgo.TransactionalID(topic+"-producer"))
	}
	client := newClient(topic, options...)
	onAcknowledged := func(_ *kgo.Record, err error) {
		check(err)
		acknowledged.Add(1)
	}
	next := time.Now()
	for {
		next = next.Add(time.Duration(rand.ExpFloat64() * float64(meanGap)))
		time.Sleep(time.Until(next))
		key := strconv.AppendInt(nil, rand.Int63n(1000), 10)
		value := make([]byte, valueBytes)
		binary.BigEndian.PutUint64(value, uint64(time.Since(started)))
		record := kgo.KeySliceRecord(key, value)
		if variant != "transactions" {
			client.Produce(context.Background(), record, onAcknowledged)
			continue
		}
		check(client.BeginTransaction())
		check(client.ProduceSync(context.Background(), record).FirstErr())
		onAcknowledged(record, client.EndTransaction(context.Background(), kgo.TryCommit))
	}
}

func runMember(topic, group string) {
	options := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.FetchMaxWait(500 * time.Millisecond)}
	if variant == "shares" {
		options = append(options, kgo.ShareGroup(group))
	} else {
		options = append(options, kgo.ConsumerGroup(group), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	}
	if variant == "transactions" {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	client := newClient(topic, options...)
	for {
		fetches := client.PollFetches(context.Background())
		check(fetches.Err())
		received.Add(int64(fetches.NumRecords()))
		now := time.Since(started)
		latenciesLock.Lock()
		fetches.EachRecord(func(record *kgo.Record) {
			latencies = append(latencies, now-time.Duration(binary.BigEndian.Uint64(record.Value)))
		})
		latenciesLock.Unlock()
	}
}

// Returns the median and the p99 of the latencies since the last call, in milliseconds; -1 without records.
func takeLatencies() (float64, float64) {
	latenciesLock.Lock()
	taken := latencies
	latencies = nil
	latenciesLock.Unlock()
	if len(taken) == 0 {
		return -1, -1
	}
	slices.Sort(taken)
	return taken[len(taken)/2].Seconds() * 1000, taken[len(taken)*99/100].Seconds() * 1000
}

func main() {
	services, rate := numberArgument(2), numberArgument(3)
	for service := range services {
		topic := fmt.Sprintf("service-%d", service)
		go runProducer(topic, time.Second*time.Duration(services)/time.Duration(rate))
		for member := range groupsPerService * membersPerGroup {
			go runMember(topic, fmt.Sprintf("%s-%d-%d", topic, os.Getpid(), member/membersPerGroup))
		}
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		median, p99 := takeLatencies()
		fmt.Printf(`{"acknowledged":%d,"received":%d,"medianMs":%f,"p99Ms":%f}`+"\n",
			acknowledged.Load(), received.Load(), median, p99)
	}
}
