using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Tracks which members have full disks, and logs each by name (storage.md §3). A leader with a full disk transfers leadership to a voter
/// with free space, because it would otherwise stop the whole cluster. So does one whose disk is behind, because its unwritten entries
/// would fill its memory.
/// </summary>
internal sealed class DiskMonitor(SessionHost sessions, PeerFacts facts, IEventLog eventLog)
{
    /// <summary>The minimum time between two transfers, so that leadership does not oscillate.</summary>
    private const long PauseMicros = 5_000_000;

    /// <summary>The interval between searches for a voter with free space.</summary>
    private const long CheckIntervalMicros = 250_000;

    private readonly bool[] _full = new bool[256];
    private bool _own;
    private bool _stuck;
    private bool _leads;
    private long _next;

    /// <summary>Determines whether a member's disk is known to be full.</summary>
    public bool IsFull(ReplicaId member) => member == sessions.Self ? sessions.LowSpace : facts.Of(member) is { LowSpace: true };

    public long NextWake => _own && _leads ? _next : Instant.Never;

    public void Poll(Instant now, ReplicaHost host)
    {
        if (sessions.LowSpace != _own)
        {
            _own = sessions.LowSpace;
            facts.Announce(_own);
        }
        foreach (var m in sessions.Configuration.Members)
            if (m.Id != sessions.Self && IsFull(m.Id) != _full[m.Id.Value])
                LogPeerChange(m);
        _leads = host.Status.Role == Role.Leader && sessions.Leading;
        if (!_own)
            _stuck = false;
        else if (_leads && now.Micros >= _next)
            HandOver(now, host);
        if (_leads && sessions.IsDiskBehind && now.Micros >= _next && sessions.BestVoterWithSpace() is { IsNone: false } heir)
            Transfer(now, host, heir, LogEvent.NotLeading, "because the disk of this member is too slow");
    }

    private void LogPeerChange(ConfiguredMember member)
    {
        bool full = _full[member.Id.Value] = IsFull(member.Id);
        eventLog.Log(
            full ? LogEvent.NoRoom : LogEvent.RoomAgain,
            full ? Severity.Warning : Severity.Info,
            full
                ? $"the disk of member {member.Id.Value} ({member.Address}) is full"
                : $"the disk of member {member.Id.Value} ({member.Address}) has free space again"
        );
    }

    private void HandOver(Instant now, ReplicaHost host)
    {
        var heir = sessions.BestVoterWithSpace();
        Mutants.Swap(Mutant.FullLeaderStays, ref heir, ReplicaId.None);
        Mutants.Run(Mutant.FullLeaderHandsOverToAnybody, () =>
            heir = sessions.Configuration.Members.First(m => m.Voter && m.Id != sessions.Self).Id
        );
        if (heir.IsNone)
        {
            _next = now.Micros + CheckIntervalMicros;
            if (!_stuck)
                eventLog.Log(
                    LogEvent.NoRoom,
                    Severity.Error,
                    "new writes are refused: too many disks are full, and the members with free space are not a quorum. "
                        + "Clients can still read and delete"
                );
            _stuck = true;
            return;
        }
        Transfer(now, host, heir, LogEvent.NoRoom, "which has free disk space");
    }

    private void Transfer(Instant now, ReplicaHost host, ReplicaId heir, LogEvent kind, string reason)
    {
        _next = now.Micros + PauseMicros;
        eventLog.Log(kind, Severity.Info, $"transferring leadership to member {heir.Value}, {reason}");
        host.Ask(ProposalKind.Transfer, null, heir, static (_, _) => { });
    }
}
