// Measures watches, leases and locks through etcd's API. Prints one line per figure: its name, a tab and its value.
//
//	coordination LEADER_ADDRESS LEADER_PID
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

var background = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func report(name string, value float64) { fmt.Printf("%s\t%f\n", name, value) }

// Calls work for each number below count, on that many goroutines.
func parallel(workers, count int, work func(int)) {
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() {
			for i := worker; i < count; i += workers {
				work(i)
			}
		})
	}
	group.Wait()
}

func cpuSeconds(pid string) float64 {
	_, stat, _ := strings.Cut(string(must(os.ReadFile("/proc/"+pid+"/stat"))), ") ")
	fields := strings.Fields(stat)
	return float64(must(strconv.Atoi(fields[11]))+must(strconv.Atoi(fields[12]))) / 100
}

func watches(reader, writer *etcd.Client) {
	const watchers, puts = 1000, 1000
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	channels := make([]etcd.WatchChan, watchers)
	for i := range channels {
		channels[i] = reader.Watch(ctx, "watched/", etcd.WithPrefix(), etcd.WithCreatedNotify())
		<-channels[i]
	}
	start := time.Now()
	go parallel(16, puts, func(i int) {
		must(writer.Put(background, fmt.Sprint("watched/", i), fmt.Sprint(int64(time.Since(start)))))
	})
	delays := make([]time.Duration, watchers*puts)
	parallel(watchers, watchers, func(i int) {
		for seen := 0; seen < puts; {
			response := <-channels[i]
			for _, event := range must(response.Events, response.Err()) {
				delays[i*puts+seen] = time.Since(start) - time.Duration(must(strconv.Atoi(string(event.Kv.Value))))
				seen++
			}
		}
	})
	report("1,000 watchers, events/s", watchers*puts/time.Since(start).Seconds())
	slices.Sort(delays)
	report("1,000 watchers, p99 in ms", delays[len(delays)*99/100].Seconds()*1000)
}

func locks(client *etcd.Client, contenders int) {
	service := v3lockpb.NewLockClient(client.ActiveConnection())
	var cycles atomic.Int64
	start := time.Now()
	parallel(contenders, contenders, func(int) {
		request := &v3lockpb.LockRequest{Name: []byte("lock"), Lease: int64(must(client.Grant(background, 600)).ID)}
		for time.Since(start) < 3*time.Second {
			must(service.Unlock(background, &v3lockpb.UnlockRequest{Key: must(service.Lock(background, request)).Key}))
			cycles.Add(1)
		}
	})
	report(fmt.Sprintf("lock and unlock among %d, 1/s", contenders), float64(cycles.Load())/time.Since(start).Seconds())
}

func leases(client *etcd.Client, pid string) {
	const count, ttl = 20000, 10
	remaining := func() int64 {
		return must(client.Get(background, "leased/", etcd.WithPrefix(), etcd.WithCountOnly())).Count
	}
	renewer := etcd.NewLease(client)
	ids := make([]etcd.LeaseID, count)
	parallel(64, count, func(i int) {
		ids[i] = must(client.Grant(background, ttl)).ID
		must(client.Put(background, fmt.Sprint("leased/", i), "", etcd.WithLease(ids[i])))
		must(renewer.KeepAlive(background, ids[i]))
	})
	before := cpuSeconds(pid)
	time.Sleep(ttl * time.Second)
	report("20,000 leases kept alive, % of a core at the leader", (cpuSeconds(pid)-before)/ttl*100)
	renewer.Close()

	// One more round of renewals aligns the deadlines.
	stream := must(etcd.RetryLeaseClient(client).LeaseKeepAlive(background))
	go func() {
		for _, id := range ids {
			must(0, stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: int64(id)}))
		}
	}()
	for range ids {
		if must(stream.Recv()).TTL <= 0 {
			log.Fatal("a lease expired while it was kept alive")
		}
	}
	time.Sleep(ttl * time.Second)
	deadline := time.Now()
	for remaining() > 0 {
		time.Sleep(50 * time.Millisecond)
	}
	report("20,000 leases expiring, ms after the last deadline", time.Since(deadline).Seconds()*1000)
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: coordination LEADER_ADDRESS LEADER_PID")
	}
	config := etcd.Config{Endpoints: os.Args[1:2]}
	client := must(etcd.New(config))
	locks(client, 1)
	locks(client, 64)
	watches(must(etcd.New(config)), client)
	leases(client, os.Args[2])
}
