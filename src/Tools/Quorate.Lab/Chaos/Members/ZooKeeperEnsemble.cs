using System.Globalization;
using System.Text;
using Quorate.Lab.Chaos.Proxy;

namespace Quorate.Lab.Chaos.Members;

/// <summary>
/// A cluster of Debian's ZooKeeper, for comparison. Each server reaches the others through a pair of proxy ports, although a server that
/// calls back after an election connection may bypass the proxy.
/// </summary>
internal sealed class ZooKeeperEnsemble : Ensemble
{
    /// <summary>
    /// How long the proxy retries a peer. A follower retries a refused connection to a new leader, but an accepted and closed one starts
    /// another election, and the leader then waits initLimit for the follower.
    /// </summary>
    private const int PeersDialMillis = 1_000;

    private static readonly string[] s_jars =
    [
        "zookeeper",
        "zookeeper-jute",
        "slf4j-api",
        "slf4j-nop",
        "logback-classic",
        "logback-core",
        "log4j-1.2-api",
        "commons-cli",
        "commons-io",
        "commons-lang",
        "commons-lang3",
        "metrics-core",
        "snappy-java",
        "snappy",
        "netty-handler",
        "netty-all",
        "netty-buffer",
        "netty-common",
        "netty-transport",
        "netty-codec",
        "netty-resolver",
        "netty",
        "jetty-server",
        "jetty-servlet",
        "jetty-http",
        "jetty-io",
        "jetty-util",
        "jetty-util-ajax",
        "jetty-security",
        "servlet-api",
        "jackson-core",
        "jackson-databind",
        "jackson-annotations",
        "jline2",
        "jline",
        "audience-annotations",
    ];

    public ZooKeeperEnsemble(int count, string directory)
        : base(count, directory, (4 * count) + (2 * count * count))
    {
        var routes = new List<Route>();
        for (int to = 0; to < count; to++)
        {
            routes.Add(new Route(ProxiedClientOf(to).Port, 0, to + 1, ClientOf(to).Port));
            for (int from = 0; from < count; from++)
            {
                if (from == to)
                    continue;
                routes.Add(new Route(ProxiedPort(0, from, to), from + 1, to + 1, OwnPort(0, to), PeersDialMillis));
                routes.Add(new Route(ProxiedPort(1, from, to), from + 1, to + 1, OwnPort(1, to), PeersDialMillis));
            }
        }
        Routes = routes;
    }

    public override string Name => "ZooKeeper";

    public override IReadOnlyList<Route> Routes { get; }

    public override bool IsQuorate => false;

    public static string ClassPath => string.Join(':', s_jars.Select(j => "/usr/share/java/" + j + ".jar").Where(File.Exists));

    /// <summary>Returns the missing prerequisite, or null.</summary>
    public static string? Missing() =>
        !File.Exists("/usr/bin/java") ? "needs java (Debian package default-jre-headless)"
        : !File.Exists("/usr/share/java/zookeeper.jar") ? "needs ZooKeeper (Debian package zookeeper)"
        : null;

    protected override IReadOnlyList<string> CommandOf(int index)
    {
        string data = DataOf(index);
        string file = Path.Combine(DirectoryOf(index), "zoo.cfg");
        System.IO.Directory.CreateDirectory(data);
        File.WriteAllText(Path.Combine(data, "myid"), IdOf(index));
        var text = new StringBuilder(
            $"tickTime=1000\ninitLimit=10\nsyncLimit=5\nclientPort={ClientOf(index).Port}\n"
                + $"clientPortAddress=127.0.0.1\ndataDir={data}\nadmin.enableServer=false\n4lw.commands.whitelist=*\nmaxClientCnxns=0\n"
        );
        for (int to = 0; to < Count; to++)
            text.Append(
                CultureInfo.InvariantCulture,
                $"server.{to + 1}=127.0.0.1:{(to == index ? OwnPort(0, to) : ProxiedPort(0, index, to))}:{(to == index ? OwnPort(1, to) : ProxiedPort(1, index, to))}\n"
            );
        File.WriteAllText(file, text.ToString());
        return
        [
            "/usr/bin/java",
            "-Xmx512m",
            "-cp",
            ClassPath,
            "-Dzookeeper.admin.enableServer=false",
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            file,
        ];
    }

    // The client ports are followed by each server's quorum and election ports, then by one row of proxy ports per server and kind.
    private int OwnPort(int kind, int index) => FirstPort + ((2 + kind) * Count) + index;

    private int ProxiedPort(int kind, int from, int to) => FirstPort + (4 * Count) + (((kind * Count) + from) * Count) + to;
}
