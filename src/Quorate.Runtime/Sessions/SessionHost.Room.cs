using Quorate.Protocols.Quorums;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Runtime.Sessions;

/// <summary>Whose disk has room (storage.md §3), and what that means for clients: while there is little, new writes are refused, and
/// clients may still come to delete something.</summary>
internal sealed partial class SessionHost
{
    /// <summary>False while not even a session can be opened, because the segment that is kept for what must not be refused is used
    /// up.</summary>
    public bool TakesClients => _prepare.IsOpen || _standing.OrdersRequests ? MayPrepare : !_beatClosed;

    /// <summary>The memory budget of the member, which sets this when it first measures the partition.</summary>
    public MemoryWatch? Memory { get; set; }

    public bool HasMemory => Memory is not { IsAnyFull: true };

    public string? RefuseForMemory(RoomNeed need) => Memory?.Refuse(need, Configuration);

    public bool HasReserve => Memory is null || Memory.FullReplica(RoomNeed.Reserve, Configuration).IsNone;

    public string? RefuseSession(SessionConnection connection, int timeoutMillis, bool isOperator)
    {
        if (HasReserve || (_spareSessions ??= new SpareSessions(this)).TryTake(connection, timeoutMillis, isOperator)) return null;
        return $"no new sessions: {RefuseForMemory(RoomNeed.Reserve)}. To do that, connect from a member's machine to 127.0.0.1";
    }

    private SpareSessions? _spareSessions;

    /// <summary>Set by the leader's beat.</summary>
    private bool _beatClosed;

    /// <summary>
    /// Of the voters that have room, the one that has applied most; none when they alone could decide nothing: then it makes no
    /// difference who leads, and leadership must not go round among members without room.
    /// </summary>
    public ReplicaId RoomiestVoter()
    {
        var best = ReplicaId.None;
        if (QuorumSystem.Reached(Configuration, QuorumPhase.Write, new OthersWithRoom(this)) < 1) return best;
        foreach (var m in Configuration.Members)
            if (m.Voter && HasRoomAt(m) && (best.IsNone || ReportOf(m.Id).Applied > ReportOf(best).Applied)) best = m.Id;
        return best;
    }

    /// <summary>It reported so lately. The leader alone hears reports.</summary>
    private bool HasRoomAt(ConfiguredMember member) =>
        member.Id != Self && _streams[member.Id.Value] is { LowSpace: false } stream && stream.Received.Directory == member.Directory
        && Now.Micros - stream.HeardAt < _options.ServeWithoutLeaderMicros;

    private readonly struct OthersWithRoom(SessionHost host) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => host.HasRoomAt(voter) ? 1 : 0;
    }
}
