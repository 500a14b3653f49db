namespace Quorate.Interop.Tests.Support;

/// <summary>An ensemble of Debian's ZooKeeper 3.8.0. It uses only the tick and the settings of its options.</summary>
internal sealed class ZooKeeperEnsemble : Ensemble
{
    private ZooKeeperEnsemble(int count, ClusterOptions options)
        : base(options)
    {
        int[] ids = [.. Enumerable.Range(1, count)];
        string[] peers = count > 1 ? [.. ids.Select(static id => $"server.{id}=127.0.0.1:{Ports.Free()}:{Ports.Free()}")] : [];
        Members = [.. ids.Select(id => new ZooKeeperServer(Path.Join(Directory, $"{id}"), id, options, peers))];
    }

    public override IReadOnlyList<ServerProcess> Members { get; }

    public static ZooKeeperEnsemble Create(int count, ClusterOptions? options = null) => new(count, options ?? new ClusterOptions());

    public static ZooKeeperEnsemble Start(int count, ClusterOptions options) => Started(Create(count, options));
}

/// <summary>One server of a <see cref="ZooKeeperEnsemble"/>.</summary>
internal sealed class ZooKeeperServer(string directory, int id, ClusterOptions options, string[] peers)
    : ServerProcess(directory, id, Ports.Free())
{
    protected override ChildProcess Spawn()
    {
        Prerequisites.Require(Needs.ZooKeeper);
        string[] command =
        [
            .. Java.Command(Java.ZooKeeper38),
            "-Dzookeeper.admin.enableServer=false",
            "-Dzookeeper.DigestAuthenticationProvider.superDigest=" + ClusterOptions.SuperDigest,
            // ZooKeeper reads these settings only from system properties.
            .. options.Settings.Where(static setting => setting.StartsWith("znode.")).Select(static setting => "-D" + setting),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            WriteConfiguration(),
        ];
        return ChildProcess.Start(command);
    }

    private string WriteConfiguration()
    {
        string data = System.IO.Directory.CreateDirectory(Path.Join(Directory, "data")).FullName;
        File.WriteAllText(Path.Join(data, "myid"), $"{Id}");
        string file = Path.Join(Directory, "zoo.cfg");
        File.WriteAllLines(
            file,
            [
                $"tickTime={options.TickTime}",
                "initLimit=10",
                "syncLimit=5",
                $"clientPort={Port}",
                "clientPortAddress=127.0.0.1",
                $"dataDir={data}",
                "admin.enableServer=false",
                "4lw.commands.whitelist=*",
                "maxClientCnxns=0",
                "extendedTypesEnabled=true",
                .. options.Settings,
                .. peers,
            ]
        );
        return file;
    }
}
