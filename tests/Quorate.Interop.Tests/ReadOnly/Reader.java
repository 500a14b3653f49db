import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.*;
import org.apache.zookeeper.Watcher.Event.KeeperState;

/** Logs in and sets a watch in read-only mode, and triggers that watch when the server has a quorum again. Argument: the server. */
public class Reader {
    public static void main(String[] args) throws Exception {
        CountDownLatch readOnly = new CountDownLatch(1), writable = new CountDownLatch(1), created = new CountDownLatch(1);
        ZooKeeper zk = new ZooKeeper(args[0], 40000, event -> {
            if (event.getState() == KeeperState.ConnectedReadOnly) readOnly.countDown();
            if (event.getState() == KeeperState.SyncConnected) writable.countDown();
            if ("/java".equals(event.getPath())) created.countDown();
        }, true);
        readOnly.await();
        zk.getData("/private", false, null);
        zk.exists("/java", true);
        try {
            zk.delete("/private", -1);
        } catch (KeeperException.NotReadOnlyException expected) {
            System.out.println("has read");
        }
        writable.await();
        zk.create("/java", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        created.await();
        System.out.println("has written");
    }
}
