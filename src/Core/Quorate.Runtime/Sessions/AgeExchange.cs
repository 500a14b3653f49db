using Quorate.Runtime.Membership;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Obtains the <see cref="ChangeAges"/> of each voter once per start, so that a TTL keeps running when members are replaced or lose their
/// data (zookeeper.md §2.3).
/// <code>
/// Query: Byte 1
/// Answer: Byte 2; the encoded ages, with the cluster's id as their owner
/// </code>
/// </summary>
internal sealed class AgeExchange(Mesh mesh, RulesMonitor rules, IdentityFile identity, SessionHost root)
{
    private const byte Query = 1;
    private const byte Answer = 2;
    private const long RetryMicros = 1_000_000;

    private readonly bool[] _hasAnswered = new bool[256];
    private long _nextQuery;

    /// <summary>Runs in each turn. It needs no timer, because a member with peers wakes several times per second.</summary>
    public void Poll(Instant now)
    {
        if (now.Micros < _nextQuery || !root.Serving)
            return;
        _nextQuery = now.Micros + RetryMicros;
        bool needsAges = root.Machine is ISweepingMachine { HasAgingData: true };
        Mutants.Swap(Mutant.ZnodeAgesNotShared, ref needsAges, false);
        if (!needsAges)
            return;
        foreach (var peer in root.Configuration.Members)
            if (peer.Voter && peer.Id != root.Self && !_hasAnswered[peer.Id.Value] && rules.HasAnnounced(peer.Id, Since.SharedAges))
                Send(peer.Id, Query, []);
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        if (body is not [Query or Answer, ..])
            return false;
        if (!root.Serving) // its history may be wrong; the query is repeated
            return true;
        if (body[0] == Query)
            Send(from, Answer, root.Ages.Encode(identity.ClusterId));
        else if (!_hasAnswered[from.Value])
        {
            _hasAnswered[from.Value] = true;
            root.MergeAges(ChangeAges.Decode(body[1..], identity.ClusterId));
        }
        return true;
    }

    private void Send(ReplicaId to, byte type, ReadOnlySpan<byte> ages)
    {
        if (mesh.Begin(to, FrameKind.Ages) is not { } w)
            return;
        w.Byte(type);
        w.Bytes(ages);
        mesh.End(to);
    }
}
