// A worker on the share consumer of franz-go; see kills_test.ts.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := strings.Split(os.Args[1], ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ShareGroup(os.Args[2]), kgo.ConsumeTopics(os.Args[3]))
	if err != nil {
		log.Fatal(err)
	}
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) {
			// franz-go reports a broker that dies before its first response, and then connects again.
			if _, isEarlyEnd := errors.AsType[*kgo.ErrFirstReadEOF](err); !isEarlyEnd {
				log.Fatal(err)
			}
		})
		for record := range fetches.RecordsAll() {
			time.Sleep(2 * time.Millisecond)
			if value := string(record.Value); strings.HasSuffix(value, "7") && record.DeliveryCount() == 1 {
				record.Ack(kgo.AckRelease)
			} else {
				fmt.Println(value)
				record.Ack(kgo.AckAccept)
			}
		}
		if err := client.FlushAcks(context.Background()); err != nil {
			log.Fatal(err)
		}
	}
}
