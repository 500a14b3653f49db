namespace Quorate.Growth.Tests.Harness;

/// <summary>A connection to a gossip group.</summary>
internal sealed class GossipClient : WireClient
{
    private long _lastId;

    public GossipClient(GrowthCluster cluster, GrowthMember member, string group)
        : base(cluster, isBigEndian: false)
    {
        Dial(member, GossipWire.Magic);
        Send(GossipFrame.Hello, ++_lastId, group, "", "");
        Open(_lastId, "hello");
    }

    public Call Request(GossipFrame frame, PrimitiveKind kind, string name, string key, params object[] arguments)
    {
        Send(frame, ++_lastId, kind, name, key, arguments);
        return Open(_lastId, Operations.NameOf(RequestPath.Gossip, kind, frame));
    }

    protected override void OnFrame(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame[1..]);
        Complete(r.Int64(), r.Byte(), 0, r.Bytes(r.Remaining));
    }
}
