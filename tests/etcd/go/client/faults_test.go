package client

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A read if value is empty, and else a put, or a compare-and-swap if expected is set. Each value is written once.
type request struct{ key, expected, value string }
type response struct {
	read             string
	written, unknown bool
}

var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		in, out := input.(request), output.(response)
		switch {
		case in.value == "":
			return out.read == state, state
		case in.expected != "" && in.expected != state:
			return !out.written, state
		}
		return out.written, in.value
	},
}

func execute(client *clientv3.Client, in request) response {
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	if in.value == "" {
		got, err := client.Get(ctx, in.key)
		if err != nil || got.Count == 0 {
			return response{unknown: err != nil}
		}
		return response{read: string(got.Kvs[0].Value)}
	}
	if in.expected == "" {
		_, err := client.Put(ctx, in.key, in.value)
		return response{written: err == nil, unknown: err != nil}
	}
	swap, err := client.Txn(ctx).If(clientv3.Compare(clientv3.Value(in.key), "=", in.expected)).Then(clientv3.OpPut(in.key, in.value)).Commit()
	return response{written: err == nil && swap.Succeeded, unknown: err != nil}
}

func work(client *clientv3.Client, id int, start time.Time) (history []porcupine.Operation) {
	seen := map[string]string{}
	for time.Since(start) < time.Minute {
		in := request{key: fmt.Sprint("k/", rand.N(8))}
		if kind := rand.N(4); kind < 2 {
			in.value, in.expected = fmt.Sprint(id, "-", len(history)), []string{"", seen[in.key]}[kind]
		}
		call := int64(time.Since(start))
		out := execute(client, in)
		history = append(history, porcupine.Operation{Input: in, Output: out, Call: call, Return: int64(time.Since(start))})
		seen[in.key] = in.value + out.read
		time.Sleep(rand.N(20 * time.Millisecond))
	}
	return history
}

// Returns the written values. Every revision has one put, so a gap or a repeat shows in the numbers.
func follow(t *testing.T, client *clientv3.Client) (values []string) {
	for update := range client.Watch(t.Context(), "k/", clientv3.WithPrefix(), clientv3.WithRev(2)) {
		for _, event := range update.Events {
			if !assert.EqualValues(t, len(values)+2, event.Kv.ModRevision) || string(event.Kv.Key) == "k/end" {
				return values
			}
			values = append(values, string(event.Kv.Value))
		}
	}
	t.Error("the watch ended")
	return values
}

// The caller injects the faults. The cluster must be empty.
func TestFaultsLeaveTheHistoryLinearizable(t *testing.T) {
	var workers, watchers sync.WaitGroup
	histories, watched := make([][]porcupine.Operation, 12), make([][]string, 4)
	clients := []*clientv3.Client{connect(t, endpoints...), connect(t, endpoints[0]), connect(t, endpoints[1]), connect(t, endpoints[2])}
	start := time.Now()
	for id := range histories {
		workers.Go(func() { histories[id] = work(clients[id%4], id, start) })
	}
	for id := range watched {
		watchers.Go(func() { watched[id] = follow(t, clients[id]) })
	}
	workers.Wait()
	require.Eventually(t, func() bool { return execute(clients[0], request{key: "k/end", value: "x"}).written }, time.Minute, time.Second)
	watchers.Wait()

	applied := map[string]bool{}
	for _, value := range watched[0] {
		applied[value] = true
	}
	for _, values := range watched {
		require.Equal(t, watched[0], values)
	}
	require.Len(t, applied, len(watched[0]), "a write was applied twice")
	require.Greater(t, len(applied), 1000)
	byKey, failed := map[string][]porcupine.Operation{}, 0
	for _, operation := range slices.Concat(histories...) {
		in, out := operation.Input.(request), operation.Output.(response)
		// The watch tells which of the failed writes took effect.
		if out.unknown {
			if failed++; !applied[in.value] {
				continue
			}
			operation.Output, operation.Return = response{written: true}, math.MaxInt64
		}
		require.Equal(t, applied[in.value], operation.Output.(response).written, in)
		byKey[in.key] = append(byKey[in.key], operation)
	}
	t.Logf("%d operations, %d failed, %d events", len(slices.Concat(histories...)), failed, len(applied))
	for key, history := range byKey {
		require.Equal(t, porcupine.Ok, porcupine.CheckOperationsTimeout(register, history, time.Minute), key)
	}
}
