using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Switches a running cluster to large log entries once all of its members accept them (storage.md §6.7). The leader decides, and every
/// member stores the decision in its bootstrap record before it creates such an entry or passes the decision on.
/// </summary>
internal sealed class EntryLimit(Member member)
{
    private bool _hasNewFacts;
    private bool _isAnnounced;
    private bool _isLogged;

    /// <summary>Gets a value indicating whether this member accepts large entries, but must not create any yet.</summary>
    public bool IsPending { get; private set; } = member.Options.LargeRequests;

    public void OnFacts() => _hasNewFacts = true;

    /// <summary>Advances the switch. Returns why this member must stop, if the cluster has switched and its own limit is low.</summary>
    public string? Poll(ClusterBootstrap bootstrap)
    {
        if (!bootstrap.Formed!.LargeRequests && !member.Store.IdentityWriter.IsSaving && (HasPeerSwitched() || MayDecide()))
            bootstrap.UseLargeRequests();
        if (IsPending)
            Announce(bootstrap.Formed.LargeRequests);
        string? tooLow = RequestLimit.Validate(bootstrap.Formed, member.Options);
        if (tooLow is not null)
            member.Notes.Log(LogEvent.Setting, Severity.Error, tooLow);
        return tooLow;
    }

    public IEnumerable<string> Warnings()
    {
        if (IsPending && member.Serving && FirstUnconfirmed() is { } id)
            yield return $"jute.maxbuffer: writes above {Limits.LargestRequestBytes} bytes fail until all members run with a higher value, "
                + $"and member {id.Value} "
                + (member.Facts.IsLinked(id) ? "does not: raise its value and restart it" : "is unreachable: start it with such a value");
    }

    private void Announce(bool isUsed)
    {
        if (isUsed || !_isAnnounced)
            member.Facts.Announce(MemberFeatures.AcceptsLargeEntries | (isUsed ? MemberFeatures.UsesLargeEntries : 0));
        (_isAnnounced, IsPending) = (true, !isUsed);
        if (_isLogged || !member.Serving)
            return;
        _isLogged = true;
        foreach (string warning in Warnings())
            member.Notes.Log(LogEvent.Setting, Severity.Warning, warning);
    }

    /// <summary>Looks only at linked peers. Facts from before this member has joined may be those of another cluster.</summary>
    private bool HasPeerSwitched()
    {
        if (!_hasNewFacts)
            return false;
        _hasNewFacts = false;
        for (byte id = 1; id < byte.MaxValue; id++)
            if (member.Facts.Has(new(id), MemberFeatures.UsesLargeEntries) && member.Facts.IsLinked(new(id)))
                return true;
        return false;
    }

    private bool MayDecide() => IsPending && member.Membership.ValidateLeadership() is null && FirstUnconfirmed() is null;

    // An earlier announcement of an unreachable member does not count: its operator may be lowering the value again.
    private ReplicaId? FirstUnconfirmed()
    {
        foreach (var m in member.Sessions.Configuration.Members)
            if (m.Id != member.Options.Self && !(member.Facts.IsLinked(m.Id) && member.Facts.Has(m.Id, MemberFeatures.AcceptsLargeEntries)))
                return m.Id;
        return null;
    }
}
