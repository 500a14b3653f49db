import java.io.File;
import java.util.*;
import java.util.concurrent.*;
import org.apache.zookeeper.*;
import org.apache.zookeeper.data.*;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * A client that keeps its session, an ephemeral node and watches while the servers are replaced twice.
 * Arguments: the connect string, and the directories that will hold copies of ZooKeeper's files.
 * It runs a step when a file with that name appears, and then prints "DONE step".
 */
public class Witness {
    static final List<ACL> OPEN = ZooDefs.Ids.OPEN_ACL_UNSAFE;
    static final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    static ZooKeeper zk;

    public static void main(String[] args) throws Exception {
        zk = new ZooKeeper(args[0], 40_000, e -> { if (e.getPath() != null) events.add(e.getType() + " " + e.getPath()); });
        try {
            run(Arrays.copyOfRange(args, 1, args.length));
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.exit(1);
        }
        zk.close();
    }

    static void run(String[] copies) throws Exception {
        begin("start");
        populate();
        long session = zk.getSessionId();
        zk.addWatch("/java/watched", AddWatchMode.PERSISTENT_RECURSIVE);
        zk.getData("/java/sasl", true, null);
        System.out.println("DONE start");

        begin("forward");
        compare(stored(copies), served("/"));
        check(session, 3);
        var before = served("/java");
        System.out.println("DONE forward");

        begin("back");
        compare(before, served("/java"));
        check(session, 4);
        System.out.println("DONE back");
    }

    static void begin(String step) throws Exception {
        while (!new File(step).exists()) Thread.sleep(20);
        for (var result = new LinkedBlockingQueue<Integer>(); ; Thread.sleep(100)) {
            zk.sync("/", (code, path, context) -> result.add(code), null);
            var code = KeeperException.Code.get(result.take());
            if (code == KeeperException.Code.OK) return;
            if (code != KeeperException.Code.CONNECTIONLOSS) throw KeeperException.create(code);
        }
    }

    static void populate() throws Exception {
        for (var path : List.of("/java", "/java/sequence", "/java/watched", "/java/\u6570\u636e", "/zookeeper/quota/java"))
            zk.create(path, null, OPEN, CreateMode.PERSISTENT);
        zk.create("/zookeeper/quota/java/zookeeper_limits", "count=99,bytes=-1".getBytes(), OPEN, CreateMode.PERSISTENT);
        zk.create("/zookeeper/quota/java/zookeeper_stats", "count=0,bytes=0".getBytes(), OPEN, CreateMode.PERSISTENT);
        zk.create("/java/sasl", new byte[0], only("sasl", "app"), CreateMode.PERSISTENT);
        zk.create("/java/x509", new byte[500_000], OPEN, CreateMode.PERSISTENT);
        zk.setACL("/java/x509", only("x509", "CN=localhost,O=Example"), 0);
        zk.create("/java/locks", new byte[1], OPEN, CreateMode.CONTAINER);
        zk.create("/java/locks/lock-", new byte[2], OPEN, CreateMode.EPHEMERAL_SEQUENTIAL);
        zk.create("/java/ttl", new byte[3], OPEN, CreateMode.PERSISTENT_WITH_TTL, new Stat(), 3_600_000);
        for (int i = 0; i < 3; i++) zk.delete(zk.create("/java/sequence/", null, OPEN, CreateMode.PERSISTENT_SEQUENTIAL), 0);
    }

    static List<ACL> only(String scheme, String id) {
        return Arrays.asList(new ACL(ZooDefs.Perms.ALL, new Id(scheme, id)));
    }

    static void check(long session, int sequence) throws Exception {
        equal(session, zk.getSessionId());
        equal(session, zk.exists("/java/locks/lock-0000000000", false).getEphemeralOwner());
        equal("/java/sequence/000000000" + sequence, zk.create("/java/sequence/", null, OPEN, CreateMode.PERSISTENT_SEQUENTIAL));
        equal(null, events.poll());
        long lastWrite = zk.exists("/load", false).getPzxid();
        equal(true, zk.setData("/java/sasl", new byte[sequence], -1).getMzxid() > lastWrite);
        equal("NodeDataChanged /java/sasl", events.poll(20, TimeUnit.SECONDS));
        zk.create("/java/watched/" + sequence, null, OPEN, CreateMode.PERSISTENT);
        equal("NodeCreated /java/watched/" + sequence, events.poll(20, TimeUnit.SECONDS));
        zk.getData("/java/sasl", true, null);
    }

    /** Describes the nodes that the servers return. */
    static TreeMap<String, String> served(String root) throws Exception {
        var nodes = new TreeMap<String, String>();
        for (var path : ZKUtil.listSubTreeBFS(zk, root)) {
            var stat = new Stat();
            nodes.put(path, describe(zk.getData(path, false, stat), zk.getACL(path, null), stat));
        }
        return nodes;
    }

    /** Describes the nodes that ZooKeeper's own code loads from the most advanced directory. */
    static TreeMap<String, String> stored(String[] copies) throws Exception {
        ZKDatabase newest = null;
        for (var copy : copies) {
            var database = new ZKDatabase(new FileTxnSnapLog(new File(copy, "log"), new File(copy, "data")));
            long zxid = database.loadDataBase();
            if (newest == null || zxid > newest.getDataTreeLastProcessedZxid()) newest = database;
        }
        var nodes = new TreeMap<String, String>();
        for (var paths = new ArrayDeque<>(List.of("/")); !paths.isEmpty(); ) {
            var path = paths.poll();
            var stat = new Stat();
            nodes.put(path, describe(newest.getData(path, stat, null), newest.getACL(path, stat), stat));
            for (var child : newest.getChildren(path, null, null)) paths.add((path.equals("/") ? "/" : path + "/") + child);
        }
        return nodes;
    }

    static String describe(byte[] data, List<ACL> acl, Stat stat) {
        return Arrays.hashCode(data) + " " + acl + " " + stat;
    }

    static void compare(TreeMap<String, String> expected, TreeMap<String, String> actual) {
        equal(expected.size(), actual.size());
        expected.remove("/zookeeper/config"); // every server writes this node when it starts
        expected.forEach((path, node) -> equal(path + " " + node, path + " " + actual.get(path)));
    }

    static void equal(Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) throw new AssertionError("expected " + expected + ", but got " + actual);
    }
}
