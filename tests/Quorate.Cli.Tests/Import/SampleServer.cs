using System.Text;
using Quorate.Migration.Export;
using Quorate.Migration.Files;

namespace Quorate.Cli.Tests.Import;

/// <summary>Writes the files of a ZooKeeper server with every kind of node.</summary>
internal static class SampleServer
{
    public const long Zxid = 0x3_0000_0100,
        Ttl = 1L << 39;

    /// <summary>Gets sessions of the servers 0, 1, 200 and 255.</summary>
    public static long[] Sessions { get; } =
    [
        0x0000_0012_3456_0000,
        0x0100_0000_0000_0001,
        unchecked((long)0xc8ff_ffff_ffff_ffff),
        unchecked((long)0xff00_0012_3456_0001),
        unchecked((long)0xff00_0112_3456_0001),
    ];

    public static PersistedStat Stat { get; } = new(0x1_0000_0001, 0x2_0000_0002, 1_700_000_000_000, 1_700_000_000_001, 3, 40, 5, 0, 9);

    public static void Write(string dataDir, long zxid = Zxid, int dataBytes = 10, long[]? sessions = null)
    {
        string folder = Directory.CreateDirectory(Path.Join(dataDir, "version-2")).FullName;
        using var file = File.Create(Path.Join(folder, SnapshotWriter.FileName(zxid)));
        sessions ??= Sessions;
        var writer = new SnapshotWriter(
            file,
            sessions.ToDictionary(static id => id, static _ => 60_000),
            [
                [new ZooKeeperAcl(1, "custom", "é"), new ZooKeeperAcl(31, "sasl", "bob")],
            ]
        );
        writer.WriteBuiltInNodes(rootCversion: 9);
        writer.WriteNode("/zookeeper/quota/app"u8, [], Stat);
        writer.WriteNode("/zookeeper/quota/app/zookeeper_limits"u8, "count=9,bytes=-1"u8, Stat);
        writer.WriteNode("/zookeeper/quota/app/zookeeper_stats"u8, "count=0,bytes=0"u8, Stat);
        writer.WriteNode("/app"u8, new byte[dataBytes], Stat);
        writer.WriteNode("/app/null"u8, [], Stat, acl: 0, dataIsNull: true);
        writer.WriteNode("/app/empty"u8, [], new PersistedStat(7, 7, 8, 8, 0, 0, 0, 0, 7));
        writer.WriteNode("/ttl"u8, [], Stat with { EphemeralOwner = PersistedStat.TtlOwner | Ttl });
        writer.WriteNode("/locks"u8, [], Stat with { EphemeralOwner = PersistedStat.ContainerOwner });
        foreach (long id in sessions)
            writer.WriteNode(Encoding.UTF8.GetBytes($"/locks/{id:x}"), [], Stat with { EphemeralOwner = id });
        writer.Complete(zxid);
    }
}
