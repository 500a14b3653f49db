using Quorate.Runtime.Sessions;
using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Served;

/// <summary>Checks after each member's turn that every term has at most one leader and that equal positions have equal states.</summary>
internal sealed class MemberChecker(Trace trace, DigestChecker digests)
{
    private readonly SortedDictionary<ulong, int> _leaders = [];

    /// <summary>Discards the history, because the cluster has lost its data and will reuse terms and indexes.</summary>
    public void Reset()
    {
        _leaders.Clear();
        digests.Reset();
    }

    public void After(SimMember member, long micros)
    {
        if (member.Member.Host is null)
            return;
        var status = member.Member.Status;
        if (trace.Timeline is { } timeline && member.ShownRole != (status.Role, status.Term))
        {
            member.ShownRole = (status.Role, status.Term);
            timeline.Begins("n" + member.Number, Picture.TimelineSpanKind.Role, micros, $"{status.Role} of term {status.Term}");
        }
        if (status.Role == Role.Leader && status.Term != member.LedTerm && !digests.AllowsConflicts)
        {
            member.LedTerm = status.Term;
            if (!_leaders.TryAdd(status.Term, member.Number) && _leaders[status.Term] != member.Number)
                throw new BreachException("ElectionSafety", $"n{_leaders[status.Term]} and n{member.Number} both lead term {status.Term}");
        }
        var sessions = member.Member.Sessions;
        if (sessions.AppliedIndex == member.SeenApplied || member.Member.Host!.IsBusy || sessions.IsApplying)
            return;
        member.SeenApplied = sessions.AppliedIndex;
        ulong digest = StateSnapshots.DigestOf(sessions);
        trace.Add(micros, 3, member.Number, sessions.AppliedIndex);
        trace.Add(micros, 4, member.Number, (long)digest);
        digests.At(sessions.AppliedIndex, digest, member.Number);
    }
}
