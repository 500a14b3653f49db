import java.io.*;
import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.jute.OutputArchive;
import org.apache.zookeeper.*;
import org.apache.zookeeper.data.*;
import org.apache.zookeeper.server.*;
import org.apache.zookeeper.server.persistence.*;

/** "write DIR OPERATIONS" runs a server under load and halts it. "dump DIR" writes what ZooKeeper loads to DIR/expected.txt. */
public class Fixture {
    static final String[] NAMES = {"a", "b", "gr\u00fc\u00df"};

    public static void main(String[] args) throws Exception {
        File directory = new File(args[1]);
        FileTxnSnapLog files = new FileTxnSnapLog(directory, directory);
        if (args[0].equals("write")) write(files, Integer.parseInt(args[2]));
        else dump(files, new File(directory, "expected.txt"));
        Runtime.getRuntime().halt(0);
    }

    /** Delays each node of a snapshot, so that even a small one overlaps many transactions, and alternates the compression. */
    static class SlowTree extends DataTree {
        int snapshots;

        @Override
        public void serializeNodeData(OutputArchive archive, String path, DataNode node) throws IOException {
            if (path.isEmpty()) SnapStream.setStreamMode(SnapStream.StreamMode.values()[snapshots++ % 3]);
            LockSupport.parkNanos(4_000_000);
            super.serializeNodeData(archive, path, node);
        }
    }

    static void write(FileTxnSnapLog files, int operations) throws Exception {
        ZooKeeperServer server = new ZooKeeperServer(files, 3000, "");
        server.setZKDatabase(new ZKDatabase(files) {
            @Override
            public DataTree createDataTree() {
                return new SlowTree();
            }
        });
        ServerCnxnFactory listener = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 100);
        listener.startup(server);
        String address = "127.0.0.1:" + listener.getLocalPort();
        ZooKeeper client = new ZooKeeper(address, 60000, event -> { });
        client.create("/large", "0123456789".repeat(4000).getBytes(), ZooDefs.Ids.READ_ACL_UNSAFE, CreateMode.PERSISTENT);
        for (CreateMode mode : CreateMode.values())
            client.create("/" + mode, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, mode, null, mode.isTTL() ? 86_400_000 : -1);
        List<Thread> threads = new ArrayList<>();
        for (int seed = 0; seed < 4; seed++) {
            Random random = new Random(seed);
            threads.add(new Thread(() -> load(address, random, operations / 4)));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) thread.join();
        Thread.sleep(1000);
    }

    static void load(String address, Random random, int operations) {
        try {
            ZooKeeper client = null;
            for (int i = 0; i < operations; i++) {
                if (i % 60 == 0) {
                    if (client != null) client.close();
                    client = new ZooKeeper(address, 20000 + random.nextInt(20000), event -> { });
                }
                try {
                    change(client, random);
                } catch (KeeperException expected) {
                    // ZooKeeper logs a failed request as an error transaction.
                }
                Thread.sleep(4);
            }
        } catch (IOException | InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    static void change(ZooKeeper client, Random random) throws KeeperException, InterruptedException {
        String path = "";
        for (int depth = random.nextInt(3); depth >= 0; depth--) path += "/" + NAMES[random.nextInt(NAMES.length)];
        byte[] data = random.nextInt(5) == 0 ? null : "x".repeat(random.nextInt(20)).getBytes();
        List<ACL> acl = new ArrayList<>(ZooDefs.Ids.OPEN_ACL_UNSAFE);
        if (random.nextBoolean()) acl.add(new ACL(1 + random.nextInt(31), new Id("ip", "127.0.0." + random.nextInt(9))));
        switch (random.nextInt(12)) {
            case 0 -> client.create(path, data, acl, CreateMode.PERSISTENT);
            case 1 -> client.create(path, data, acl, CreateMode.PERSISTENT, new Stat());
            case 2 -> client.create(path, data, acl, CreateMode.CONTAINER);
            case 3 -> client.create(path, data, acl, CreateMode.PERSISTENT_WITH_TTL, null, 86_400_000);
            case 4 -> client.create(path, data, acl, CreateMode.EPHEMERAL_SEQUENTIAL);
            case 5, 6 -> client.setData(path, data, -1);
            case 7 -> client.setACL(path, acl, -1);
            case 8 -> client.multi(List.of(Op.setData(path, data, -1), Op.check(path, 1 + random.nextInt(2))));
            case 9 -> client.multi(List.of(Op.delete(path, -1), Op.create(path, data, acl, CreateMode.PERSISTENT),
                Op.create(path + "/a", data, acl, CreateMode.EPHEMERAL)));
            case 10 -> client.delete(path, -1);
            default -> ZKUtil.deleteRecursive(client, path, 1000);
        }
    }

    static void dump(FileTxnSnapLog files, File output) throws IOException {
        ZKDatabase database = new ZKDatabase(files);
        try (PrintStream out = new PrintStream(output, "UTF-8")) {
            out.println("zxid " + database.loadDataBase());
            database.getSessionWithTimeOuts().forEach((id, timeout) -> out.println("session " + id + " " + timeout));
            dump(database.getDataTree(), "", out);
        }
    }

    static void dump(DataTree tree, String path, PrintStream out) {
        DataNode node = tree.getNode(path);
        StatPersisted stat = node.stat;
        out.printf("%s %s %d %d %d %d %d %d %d %d %d %d", path.isEmpty() ? "/" : path,
            node.getData() == null ? "null" : HexFormat.of().formatHex(node.getData()), stat.getCzxid(), stat.getMzxid(), stat.getCtime(),
            stat.getMtime(), stat.getVersion(), stat.getCversion(), stat.getAversion(), stat.getEphemeralOwner(), stat.getPzxid(),
            node.getChildren().size());
        for (ACL acl : tree.getACL(node)) out.printf(" %d:%s:%s", acl.getPerms(), acl.getId().getScheme(), acl.getId().getId());
        out.println();
        for (String child : node.getChildren()) dump(tree, path + "/" + child, out);
    }
}
