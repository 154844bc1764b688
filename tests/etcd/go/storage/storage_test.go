// Runs the storage tests that k8s.io/apiserver exports. Each needs an empty cluster, so a run takes one: that named in
// CASE. Without CASE it prints their names. Left out are the tests of undecodable objects, which need private types, and
// one of the API server's watch cache.
package storage

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apiserver/pkg/apis/example"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	suite "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"
	"k8s.io/utils/clock"
)

// The store, and its transformer, which tests can replace.
type fixture struct {
	storage.Interface
	client      *kubernetes.Client
	lists       *suite.KubernetesRecorder
	codec       runtime.Codec
	transformer atomic.Pointer[value.Transformer]
}

func (f *fixture) TransformFromStorage(ctx context.Context, data []byte, about value.Context) ([]byte, bool, error) {
	return (*f.transformer.Load()).TransformFromStorage(ctx, data, about)
}

func (f *fixture) TransformToStorage(ctx context.Context, data []byte, about value.Context) ([]byte, error) {
	return (*f.transformer.Load()).TransformToStorage(ctx, data, about)
}

func (f *fixture) UpdatePrefixTransformer(modify suite.PrefixTransformerModifier) func() {
	next := modify(suite.NewPrefixTransformer([]byte("test!"), false))
	former := f.transformer.Swap(&next)
	return func() { f.transformer.Store(former) }
}

func (f *fixture) open(t *testing.T) {
	var err error
	f.client, err = kubernetes.New(clientv3.Config{Endpoints: []string{os.Getenv("ENDPOINTS")}})
	require.NoError(t, err)
	f.lists = suite.NewKubernetesRecorder(f.client.Kubernetes)
	f.client.Kubernetes, f.client.KV = f.lists, suite.NewKVRecorder(f.client.KV, f.lists)
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, metav1.SchemeGroupVersion)
	require.NoError(t, example.AddToScheme(scheme))
	require.NoError(t, examplev1.AddToScheme(scheme))
	f.codec = serializer.NewCodecFactory(scheme).LegacyCodec(examplev1.SchemeGroupVersion)
	f.UpdatePrefixTransformer(func(plain *suite.PrefixTransformer) value.Transformer { return plain })
	versions := storage.APIObjectVersioner{}
	f.Interface, err = etcd3.New(f.client, etcd3.NewCompactor(f.client.Client, 0, clock.RealClock{}, nil), f.codec,
		func() runtime.Object { return &example.Pod{} }, func() runtime.Object { return &example.PodList{} },
		"", "/pods/", schema.GroupResource{Resource: "pods"}, f, etcd3.LeaseManagerConfig{ReuseDurationSeconds: 1},
		etcd3.NewDefaultDecoder(f.codec, versions), versions)
	require.NoError(t, err)
}

func (f *fixture) exists(ctx context.Context, t *testing.T, key string) {
	got, err := f.client.KV.Get(ctx, key)
	require.NoError(t, err)
	require.Len(t, got.Kvs, 1)
}

func (f *fixture) write(ctx context.Context, t *testing.T) int64 {
	put, err := f.client.KV.Put(ctx, "unrelated", "")
	require.NoError(t, err)
	return put.Header.Revision
}

func (f *fixture) compact(ctx context.Context, t *testing.T, text string) {
	revision, err := strconv.ParseInt(text, 10, 64)
	require.NoError(t, err)
	_, _, _, err = etcd3.Compact(ctx, f.client.Client, 0, revision)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return f.CompactRevision() == revision }, time.Minute, 50*time.Millisecond)
}

func TestStorage(t *testing.T) {
	ctx, f := context.Background(), &fixture{}
	cases := map[string]func(){
		"ClusterScopedWatch":                         func() { suite.RunTestClusterScopedWatch(ctx, t, f) },
		"CompactRevision":                            func() { suite.RunTestCompactRevision(ctx, t, f, f.write, f.compact) },
		"ConditionalDelete":                          func() { suite.RunTestConditionalDelete(ctx, t, f) },
		"ConsistentList":                             func() { suite.RunTestConsistentList(ctx, t, f, f.write, false, true, false) },
		"Create":                                     func() { suite.RunTestCreate(ctx, t, f, f.exists) },
		"CreateWithKeyExist":                         func() { suite.RunTestCreateWithKeyExist(ctx, t, f) },
		"CreateWithTTL":                              func() { suite.RunTestCreateWithTTL(ctx, t, f) },
		"DelayedWatchDelivery":                       func() { suite.RunTestDelayedWatchDelivery(ctx, t, f) },
		"DeleteTriggerWatch":                         func() { suite.RunTestDeleteTriggerWatch(ctx, t, f) },
		"DeleteWithConflict":                         func() { suite.RunTestDeleteWithConflict(ctx, t, f) },
		"DeleteWithSuggestion":                       func() { suite.RunTestDeleteWithSuggestion(ctx, t, f) },
		"DeleteWithSuggestionAndConflict":            func() { suite.RunTestDeleteWithSuggestionAndConflict(ctx, t, f) },
		"DeleteWithSuggestionOfDeletedObject":        func() { suite.RunTestDeleteWithSuggestionOfDeletedObject(ctx, t, f) },
		"Get":                                        func() { suite.RunTestGet(ctx, t, f) },
		"GetListNonRecursive":                        func() { suite.RunTestGetListNonRecursive(ctx, t, f.write, f) },
		"GetListRecursivePrefix":                     func() { suite.RunTestGetListRecursivePrefix(ctx, t, f) },
		"GuaranteedUpdate":                           func() { suite.RunTestGuaranteedUpdate(ctx, t, f, f.exists) },
		"GuaranteedUpdateChecksStoredData":           func() { suite.RunTestGuaranteedUpdateChecksStoredData(ctx, t, f) },
		"GuaranteedUpdateWithConflict":               func() { suite.RunTestGuaranteedUpdateWithConflict(ctx, t, f) },
		"GuaranteedUpdateWithSuggestionAndConflict":  func() { suite.RunTestGuaranteedUpdateWithSuggestionAndConflict(ctx, t, f) },
		"GuaranteedUpdateWithTTL":                    func() { suite.RunTestGuaranteedUpdateWithTTL(ctx, t, f) },
		"KeySchema":                                  func() { suite.RunTestKeySchema(ctx, t, f) },
		"List":                                       func() { suite.RunTestList(ctx, t, f, f.compact, false, f.lists) },
		"ListContinuation":                           func() { suite.RunTestListContinuation(ctx, t, f, nil) },
		"ListContinuationWithFilter":                 func() { suite.RunTestListContinuationWithFilter(ctx, t, f, nil) },
		"ListInconsistentContinuation":               func() { suite.RunTestListInconsistentContinuation(ctx, t, f, f.compact) },
		"ListPaginationRareObject":                   func() { suite.RunTestListPaginationRareObject(ctx, t, f, nil) },
		"ListPaging":                                 func() { suite.RunTestListPaging(ctx, t, f) },
		"ListResourceVersionMatch":                   func() { suite.RunTestListResourceVersionMatch(ctx, t, f) },
		"NamespaceScopedList":                        func() { suite.RunTestNamespaceScopedList(ctx, t, f) },
		"NamespaceScopedWatch":                       func() { suite.RunTestNamespaceScopedWatch(ctx, t, f) },
		"PreconditionalDeleteWithOnlySuggestionPass": func() { suite.RunTestPreconditionalDeleteWithOnlySuggestionPass(ctx, t, f) },
		"PreconditionalDeleteWithSuggestion":         func() { suite.RunTestPreconditionalDeleteWithSuggestion(ctx, t, f) },
		"ProgressNotify":                             func() { suite.RunOptionalTestProgressNotify(ctx, t, f, f.write) },
		"SendInitialEventsBackwardCompatibility":     func() { suite.RunSendInitialEventsBackwardCompatibility(ctx, t, f) },
		"Stats":                                      func() { suite.RunTestStats(ctx, t, f, f.codec, f, false) },
		"TransformationFailure":                      func() { suite.RunTestTransformationFailure(ctx, t, f) },
		"UnconditionalDelete":                        func() { suite.RunTestUnconditionalDelete(ctx, t, f) },
		"ValidateDeletionWithOnlySuggestionValid":    func() { suite.RunTestValidateDeletionWithOnlySuggestionValid(ctx, t, f) },
		"ValidateDeletionWithSuggestion":             func() { suite.RunTestValidateDeletionWithSuggestion(ctx, t, f) },
		"Watch":                                      func() { suite.RunTestWatch(ctx, t, f) },
		"WatchContextCancel":                         func() { suite.RunTestWatchContextCancel(ctx, t, f) },
		"WatchDeleteEventObjectHaveLatestRV":         func() { suite.RunTestWatchDeleteEventObjectHaveLatestRV(ctx, t, f) },
		"WatchDispatchBookmarkEvents":                func() { suite.RunTestWatchDispatchBookmarkEvents(ctx, t, f, false) },
		"WatchError":                                 func() { suite.RunTestWatchError(ctx, t, f) },
		"WatchErrorIsBlockingFurtherEvents":          func() { suite.RunWatchErrorIsBlockingFurtherEvents(ctx, t, f) },
		"WatchFromNonZero":                           func() { suite.RunTestWatchFromNonZero(ctx, t, f) },
		"WatchFromZero":                              func() { suite.RunTestWatchFromZero(ctx, t, f, f.compact) },
		"WatchInitializationSignal":                  func() { suite.RunTestWatchInitializationSignal(ctx, t, f) },
		"WatchListMatchSingle":                       func() { suite.RunWatchListMatchSingle(ctx, t, f) },
		"WatchSemanticInitialEventsExtended":         func() { suite.RunWatchSemanticInitialEventsExtended(ctx, t, f) },
		"WatchSemantics":                             func() { suite.RunWatchSemantics(ctx, t, f) },
		"WatcherTimeout":                             func() { suite.RunTestWatcherTimeout(ctx, t, f) },
	}
	if name := os.Getenv("CASE"); name != "" {
		f.open(t)
		cases[name]()
		return
	}
	for name := range cases {
		fmt.Println("case", name)
	}
}
