using Quorate.Kernel.Typed;

namespace Quorate.Runtime.Membership;

/// <summary>Determines the level of replicated rules that this member may use (primitives.md §12).</summary>
internal sealed class RulesWatch(Member member)
{
    /// <summary>Gets the highest level that is already in use, or that every member has announced over a link that is up.</summary>
    public RulesLevel Level => IsInUse || FirstUnconfirmed() is null ? RulesLevel.V1 : RulesLevel.Initial;

    /// <summary>Gets a value indicating whether a partition at this member has reached <see cref="RulesLevel.V1"/>.</summary>
    public bool IsInUse => member.Store.UsesRulesV1;

    /// <summary>Explains why a level cannot be used yet and what to do.</summary>
    /// <returns>The message, or <see langword="null"/> if the level can be used.</returns>
    public string? WhyNot(RulesLevel level)
    {
        if (Level >= level || FirstUnconfirmed() is not { } id) return null;
        return member.Facts.IsLinked(id)
            ? $"this needs release 0.2.0 at every member, and member {id.Value} runs an older release: upgrade it"
            : $"this needs release 0.2.0 at every member, and member {id.Value} is unreachable and may run an older release: " +
              "start it, or remove it from the cluster";
    }

    /// <summary>Records the level that a partition has applied, so that older releases refuse this data directory.</summary>
    public void OnApplied(RulesLevel level)
    {
        if (level >= RulesLevel.V1) member.Store.UsesRulesV1 = true;
    }

    // An earlier announcement of an unreachable member does not count: its operator may be installing the older release again.
    private ReplicaId? FirstUnconfirmed()
    {
        var members = member.Sessions.Configuration.Members;
        if (members.Length == 0) return member.Options.Self;
        foreach (var m in members)
        {
            if (m.Id != member.Options.Self && !(member.Facts.IsLinked(m.Id) && member.Facts.Has(m.Id, MemberFeatures.RulesV1)))
                return m.Id;
        }
        return null;
    }
}
