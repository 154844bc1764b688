import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.concurrent.LinkedBlockingQueue;

/** Takes the nodes' URLs as arguments. */
public class JetcdTest {
  static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", got " + actual);
  }

  public static void main(String[] urls) throws Exception {
    var builder = Client.builder().endpoints(urls);
    if (System.getenv("ETCDCTL_USER") != null) {
      builder.user(ByteSequence.from(System.getenv("ETCDCTL_USER").getBytes()));
      builder.password(ByteSequence.from(System.getenv("ETCDCTL_PASSWORD").getBytes()));
    }
    try (Client client = builder.build()) {
      var key = ByteSequence.from("key".getBytes());
      var events = new LinkedBlockingQueue<WatchEvent>();
      long next = client.getKVClient().get(key).get().getHeader().getRevision() + 1;
      client.getWatchClient().watch(key, WatchOption.builder().withRevision(next).build(), r -> events.addAll(r.getEvents()));
      long lease = client.getLeaseClient().grant(600).get().getID();
      expect(600L, client.getLeaseClient().keepAliveOnce(lease).get().getTTL());
      var absent = new Cmp(key, Cmp.Op.EQUAL, CmpTarget.version(0));
      var put = Op.put(key, key, PutOption.builder().withLeaseId(lease).build());
      expect(true, client.getKVClient().txn().If(absent).Then(put).commit().get().isSucceeded());
      expect(false, client.getKVClient().txn().If(absent).Then(put).commit().get().isSucceeded());
      var lock = client.getLockClient().lock(key, lease).get().getKey();
      expect(1L, client.getKVClient().get(lock).get().getCount());
      client.getLeaseClient().revoke(lease).get();
      expect(0L, client.getKVClient().get(lock).get().getCount());
      expect(WatchEvent.EventType.PUT, events.take().getEventType());
      expect(WatchEvent.EventType.DELETE, events.take().getEventType());
      expect(3, client.getClusterClient().listMember().get().getMembers().size());
    }
    System.exit(0);
  }
}
