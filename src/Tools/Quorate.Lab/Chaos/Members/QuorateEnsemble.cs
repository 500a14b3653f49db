using System.Globalization;
using Quorate.Commands;
using Quorate.Lab.Chaos.Proxy;
using Quorate.Runtime.Membership;
using Quorate.Transport;

namespace Quorate.Lab.Chaos.Members;

/// <summary>
/// A cluster of <c>quorate serve</c> processes. The member list contains the proxy's ports, and --peer the real ones. Segments and
/// snapshots are small, so that they roll over often.
/// </summary>
internal sealed class QuorateEnsemble : Ensemble
{
    private readonly string _protocol;

    // Each member has five ports: client, proxied client, peer, proxied peer and HTTP.
    private const int Runs = 5;

    public QuorateEnsemble(int count, string directory, string protocol)
        : base(count, directory, Runs * count)
    {
        _protocol = protocol;
        if (LocalKeys.AreNeededBy(protocol))
            LocalKeys.Create(Keys, count, "disk", DataOf, i => new Address("127.0.0.1", PortOf(3, i)));
        Routes =
        [
            .. Enumerable
                .Range(0, count)
                .SelectMany(i =>
                    new[]
                    {
                        new Route(ProxiedClientOf(i).Port, 0, i + 1, ClientOf(i).Port),
                        new Route(PortOf(3, i), -1, i + 1, PortOf(2, i)),
                    }
                ),
        ];
    }

    public override string Name => _protocol == "raft" ? "Quorate" : "Quorate " + _protocol;

    public override IReadOnlyList<Route> Routes { get; }

    public override bool IsQuorate => true;

    public override Func<ReadOnlySpan<byte>, int> IdentifyCaller => CallerIn;

    protected override IReadOnlyList<string> CommandOf(int index) =>
        [
            .. CommandProcess.Self,
            "serve",
            "--id",
            IdOf(index),
            "--data",
            DataOf(index),
            "--zookeeper",
            ClientOf(index).ToString(),
            "--http",
            Loopback(PortOf(4, index)),
            "--peer",
            Loopback(PortOf(2, index)),
            .. LocalKeys.AreNeededBy(_protocol)
                ? ["--keys", Keys]
                : new[] { "--members", string.Join(',', Enumerable.Range(0, Count).Select(i => IdOf(i) + "=" + Loopback(PortOf(3, i)))) },
            "--until-input-ends",
            "--protocol",
            _protocol,
            "--set",
            "tickTime=1000",
            "--set",
            "segmentBytes=" + SegmentBytes.ToString(CultureInfo.InvariantCulture),
            "--set",
            "snapshotDueBytes=2097152",
        ];

    /// <summary>Gets the minimum segment size, so that segments roll over often and a disk fills quickly.</summary>
    private long SegmentBytes =>
        new WindowCapacity(Limits.StreamWindowBytes, Limits.MaxEntryBytes, Limits.SegmentBytes).MinSegmentBytes(Count);

    private string Keys => Path.Combine(Directory, "group.keys");

    private int PortOf(int run, int index) => FirstPort + (run * Count) + index;

    /// <summary>
    /// Returns the member ID in a hello frame, or -1. The frame has a length, checksum and kind, the hello's length (4 bytes, only with
    /// keys), the magic "QRM1", the format (2), the cluster (8) and the ID.
    /// </summary>
    private static int CallerIn(ReadOnlySpan<byte> bytes)
    {
        const int kind = 8;
        const int before = 4 + 2 + 8;
        if (bytes.Length <= kind)
            return -1;
        int magic = kind + 1 + (bytes[kind] == (byte)FrameKind.SealedHello ? 4 : 0);
        return bytes.Length > magic + before && bytes.Slice(magic, 4).SequenceEqual("QRM1"u8) ? bytes[magic + before] : -1;
    }
}
