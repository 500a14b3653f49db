import java.io.FileInputStream;
import java.net.InetSocketAddress;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.*;
import org.apache.zookeeper.client.*;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;

/** Logs in at a server that requires SASL or a certificate. Arguments: the directory of the test, the plain address, the TLS address. */
public class Logins {
    static BlockingQueue<String> events;

    public static void main(String[] args) throws Exception {
        System.setProperty("java.security.auth.login.config", args[0] + "/users.jaas");
        System.setProperty("zookeeper.fips-mode", "false");
        logInWithPasswords(args[1]);
        logInWithCertificate(args[0], args[2]);
        System.out.println("OK");
        System.exit(0);
    }

    static void logInWithPasswords(String server) throws Exception {
        checkIdentity(connect(server, sasl("Latin")), new Id("sasl", "j\u00fcrgen"));
        checkIdentity(connect(server, sasl("Wide")), new Id("sasl", "\u674e"));
        for (String section : Arrays.asList("Wrong", "Unknown")) {
            connect(server, sasl(section));
            await("AuthFailed");
        }
        ZooKeeper anonymous = connect(server, sasl(null)), root = connect(server, sasl("Root")), bob = connect(server, sasl("Bob"));
        checkError(-124, () -> anonymous.exists("/", false));
        await("SaslAuthenticated");
        String path = checkIdentity(bob, new Id("sasl", "bob"));
        bob.exists(path, true);
        bob.updateServerList(server);
        await("SaslAuthenticated");
        root.setData(path, new byte[1], -1);
        await("NodeDataChanged");
        root.setACL(path, Arrays.asList(new ACL(31, new Id("sasl", "other"))), -1);
        checkError(-102, () -> bob.getData(path, false, null));
    }

    static void logInWithCertificate(String directory, String server) throws Exception {
        ZKClientConfig config = sasl(null);
        config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        config.setProperty("zookeeper.client.secure", "true");
        config.setProperty("zookeeper.ssl.keyStore.location", directory + "/client.p12");
        config.setProperty("zookeeper.ssl.keyStore.password", "secret");
        config.setProperty("zookeeper.ssl.trustStore.location", directory + "/ca.pem");
        var certificate = CertificateFactory.getInstance("X.509").generateCertificate(new FileInputStream(directory + "/client.pem"));
        checkIdentity(connect(server, config), new Id("x509", ((X509Certificate) certificate).getSubjectX500Principal().getName()));
    }

    static String checkIdentity(ZooKeeper client, Id id) throws Exception {
        var acl = Arrays.asList(new ACL(31, id));
        String path = client.create("/own", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT_SEQUENTIAL);
        if (!client.getACL(path, null).equals(acl)) throw new AssertionError(client.getACL(path, null) + " instead of " + acl);
        client.setACL(path, acl, -1);
        if (client.whoAmI().stream().noneMatch(c -> id.equals(new Id(c.getAuthScheme(), c.getUser())))) throw new AssertionError("whoAmI");
        return path;
    }

    static void checkError(int code, Callable<?> call) throws Exception {
        try {
            throw new AssertionError(call.call() + " instead of error " + code);
        } catch (KeeperException e) {
            if (e.code().intValue() != code) throw e;
        }
    }

    static ZKClientConfig sasl(String section) {
        var config = new ZKClientConfig();
        if (section == null) config.setProperty("zookeeper.sasl.client", "false");
        else config.setProperty("zookeeper.sasl.clientconfig", section);
        return config;
    }

    static ZooKeeper connect(String server, ZKClientConfig config) throws Exception {
        var own = events = new LinkedBlockingQueue<>();
        return new ZooKeeper(server, 40000, event -> own.add(event.toString()), false, new OneServer(server), config);
    }

    /** Makes the client reconnect at each call of updateServerList. */
    record OneServer(String server) implements HostProvider {
        public int size() { return 1; }
        public InetSocketAddress next(long delay) { return new InetSocketAddress("127.0.0.1", Integer.parseInt(server.split(":")[1])); }
        public void onConnected() { }
        public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress current) { return true; }
    }

    /** Waits for an event of the newest client. */
    static void await(String text) throws Exception {
        for (String event; (event = events.poll(30, TimeUnit.SECONDS)) != null; ) {
            if (event.contains(text)) return;
        }
        throw new AssertionError("no event " + text);
    }
}
