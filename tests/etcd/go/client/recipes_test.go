// Go's clientv3 against the cluster in ENDPOINTS.
package client

import (
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.uber.org/zap"
)

var endpoints = strings.Split(os.Getenv("ENDPOINTS"), ",")

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func connect(t *testing.T, endpoints ...string) *clientv3.Client {
	client := must(clientv3.New(clientv3.Config{
		Endpoints: endpoints,
		Username:  os.Getenv("ETCDCTL_USER"),
		Password:  os.Getenv("ETCDCTL_PASSWORD"),
		Logger:    zap.NewNop(),
	}))
	t.Cleanup(func() { client.Close() })
	return client
}

func TestRecipeMutexAndServerLockExcludeEachOther(t *testing.T) {
	ctx, client := t.Context(), connect(t, endpoints...)
	require.NoError(t, client.Sync(ctx))
	must(client.Put(ctx, "counter", ""))
	increment := func() { must(client.Put(ctx, "counter", string(must(client.Get(ctx, "counter")).Kvs[0].Value)+"x")) }
	locks := v3lockpb.NewLockClient(client.ActiveConnection())
	var group sync.WaitGroup
	for range 8 {
		session := must(concurrency.NewSession(client))
		group.Go(func() {
			mutex := concurrency.NewMutex(session, "mutex")
			for range 20 {
				assert.NoError(t, mutex.Lock(ctx))
				increment()
				assert.NoError(t, mutex.Unlock(ctx))
				held := must(locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("mutex"), Lease: int64(session.Lease())}))
				increment()
				must(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
			}
		})
	}
	group.Wait()
	require.Len(t, must(client.Get(ctx, "counter")).Kvs[0].Value, 320)
}

func TestRecipeElectionPassesOnWhenASessionExpires(t *testing.T) {
	ctx, client := t.Context(), connect(t, endpoints...)
	session := must(concurrency.NewSession(client, concurrency.WithTTL(3)))
	first := concurrency.NewElection(session, "election")
	second := concurrency.NewElection(must(concurrency.NewSession(client)), "election")
	leaders := second.Observe(ctx)
	require.NoError(t, first.Campaign(ctx, "first"))
	require.Equal(t, "first", string((<-leaders).Kvs[0].Value))
	time.Sleep(5 * time.Second)
	require.NoError(t, first.Proclaim(ctx, "renewed"))
	require.Equal(t, "renewed", string((<-leaders).Kvs[0].Value))
	session.Orphan()
	require.NoError(t, second.Campaign(ctx, "second"))
	require.Equal(t, "second", string((<-leaders).Kvs[0].Value))
	require.ErrorIs(t, first.Proclaim(ctx, "late"), concurrency.ErrElectionNotLeader)
}

func TestRecipeTransactionalMemoryLosesNoUpdate(t *testing.T) {
	client := connect(t, endpoints...)
	var group sync.WaitGroup
	for range 40 {
		group.Go(func() {
			must(concurrency.NewSTM(client, func(memory concurrency.STM) error {
				for _, key := range []string{"stm/a", "stm/b"} {
					number, _ := strconv.Atoi(memory.Get(key))
					memory.Put(key, strconv.Itoa(number+1))
				}
				return nil
			}))
		})
	}
	group.Wait()
	require.Equal(t, "40", string(must(client.Get(t.Context(), "stm/b")).Kvs[0].Value))
}
