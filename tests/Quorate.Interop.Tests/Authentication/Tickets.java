import java.util.stream.Collectors;
import org.apache.zookeeper.*;

/** Logs in with the default settings, and prints the identities. Arguments: the address, and the sections of the JAAS file. */
public class Tickets {
    public static void main(String[] args) throws Exception {
        for (int i = 1; i < args.length; i++) {
            System.setProperty("zookeeper.sasl.clientconfig", args[i]);
            var identities = new ZooKeeper(args[0], 40000, event -> { }).whoAmI().stream().filter(c -> !c.getAuthScheme().equals("ip"));
            System.out.println(identities.map(c -> c.getAuthScheme() + ":" + c.getUser()).sorted().collect(Collectors.joining(",")));
        }
        System.exit(0);
    }
}
