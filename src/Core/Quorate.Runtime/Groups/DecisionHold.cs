using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Makes all members delay the decisions of cross-partition transactions while a backup freezes the partitions (backup.md §3). A hold is
/// not replicated and may fail in any way, because the backup verifies afterward that nothing was decided.
/// <code>
/// frame: Int64 the hold's id at its owner; Int32 milliseconds to hold, 0 to release, or -1 to acknowledge
/// </code>
/// </summary>
internal sealed class DecisionHold(SessionHost root, Mesh mesh, RulesMonitor rules)
{
    private const int Released = 0;
    private const int Acknowledged = -1;
    private const int MaxHolds = 256;

    private readonly List<Hold> _holds = [];
    private long _lastId;
    private long _lastDecision = -1;

    private sealed record Hold(ReplicaId Owner, long Id, long Until)
    {
        /// <summary>Gets the members that have yet to apply their earlier decisions. Only the owner lists other members.</summary>
        public List<ReplicaId> Awaited { get; } = [];
    }

    /// <summary>Gets the time at which the last hold ends, in monotonic microseconds, or 0 if there is none.</summary>
    public long Until => _holds.Count == 0 ? 0 : _holds.Max(static hold => hold.Until);

    public bool IsActive => root.Now.Micros < Until;

    private ReplicaId Self => root.Self;

    /// <summary>Determines whether a decision may be the next request of this member's stream, and if so records its number.</summary>
    public bool TryPass()
    {
        if (IsActive)
            return false;
        _lastDecision = root.UnappliedRequests.Next;
        return true;
    }

    /// <summary>Starts a hold at all linked members, and returns its id.</summary>
    public long Begin(int millis)
    {
        var hold = Add(root.Now, Self, ++_lastId, millis);
        foreach (var peer in Peers())
            if (TrySend(peer, hold.Id, millis))
                hold.Awaited.Add(peer);
        return hold.Id;
    }

    /// <summary>Determines whether all members have applied the decisions that they accepted before a hold of this member.</summary>
    public bool IsDrained(long id) => Find(Self, id) is not { Awaited.Count: > 0 };

    public void Release(long id)
    {
        if (Find(Self, id) is not { } hold)
            return;
        _holds.Remove(hold);
        foreach (var peer in Peers())
            TrySend(peer, id, Released);
    }

    /// <returns><see langword="false"/> if the frame is malformed.</returns>
    public bool OnFrame(Instant now, ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        long id = r.Int64();
        int millis = r.Int32();
        if (r.Failed || millis < Acknowledged)
            return false;
        if (millis == Acknowledged)
            Find(Self, id)?.Awaited.Remove(from);
        else if (millis == Released)
            _holds.RemoveAll(hold => hold.Owner == from && hold.Id == id);
        else if (_holds.Count < MaxHolds)
            Add(now, from, id, millis);
        return true;
    }

    public void Poll(Instant now)
    {
        for (int i = _holds.Count - 1; i >= 0; i--)
        {
            var hold = _holds[i];
            if (hold.Until <= now.Micros)
                _holds.RemoveAt(i);
            else if (root.UnappliedRequests.First > _lastDecision && hold.Awaited.Remove(Self) && hold.Owner != Self)
                TrySend(hold.Owner, hold.Id, Acknowledged);
        }
    }

    private Hold Add(Instant now, ReplicaId owner, long id, int millis)
    {
        long until = now.Micros + Math.Min(millis, BackupWire.MaxHoldMillis) * Instant.MicrosPerMilli;
        Mutants.Swap(Mutant.BackupHoldNeverExpires, ref until, Instant.Never);
        _holds.Add(new Hold(owner, id, until) { Awaited = { Self } });
        return _holds[^1];
    }

    private Hold? Find(ReplicaId owner, long id) => _holds.Find(hold => hold.Owner == owner && hold.Id == id);

    private IEnumerable<ReplicaId> Peers() =>
        root.Configuration.Members.Select(static m => m.Id).Where(id => id != Self && rules.HasAnnounced(id, Since.Backups));

    private bool TrySend(ReplicaId to, long id, int millis)
    {
        if (mesh.Begin(to, FrameKind.DecisionHold) is not { } frame)
            return false;
        frame.Int64(id);
        frame.Int32(millis);
        mesh.End(to);
        return true;
    }
}
