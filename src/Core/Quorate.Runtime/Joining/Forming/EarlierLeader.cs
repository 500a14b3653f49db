using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Joining;

/// <summary>
/// Asks a leader of release 0.3.0 to remove the absent member for which a new one waits (joining.md §5.2). That leader would take
/// replaceAfterMs, which exceeds the deadline of a typical deployment.
/// </summary>
internal sealed class EarlierLeader(Instance instance, SessionHost root, ChangeForwarder changes, IEventLog eventLog)
{
    /// <summary>It covers the time in which a new member links with all others.</summary>
    private const long AbsentMicros = 10_000_000;

    private const long RetryMicros = 1_000_000;

    private ReplicaId _absent;
    private long _nextRequest;
    private int _formerVoters;

    /// <summary>Gets the number of voters that such a leader keeps. It promotes a successor only after the removal.</summary>
    public int Voters => Math.Max(root.Configuration.VoterCount, _formerVoters);

    /// <param name="absent">The member to remove, or none.</param>
    public void Poll(ReplicaId absent, long now)
    {
        if (absent != _absent)
            (_absent, _nextRequest) = (absent, now + AbsentMicros);
        if (absent.IsNone || now < _nextRequest)
            return;
        (_nextRequest, _formerVoters) = (now + RetryMicros, Math.Min(Voters, instance.Settings.Voters));
        changes.Submit(new(MembershipChange.Remove, [absent.Value]), refusal => Report(absent, refusal));
    }

    /// <summary>The leader refuses while it moves the member's replicas.</summary>
    private void Report(ReplicaId absent, ChangeError? refusal)
    {
        if (refusal is not null)
            return;
        eventLog.Log(
            LogEvent.Configuration,
            Severity.Info,
            $"autopilot: member {absent.Value} was removed, because this member replaces it"
        );
        instance.Audit?.Changed(new(IAudit.Autopilot, "", "member remove", $"{absent.Value}", IAudit.Done));
    }
}
