using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>Determines the level of replicated rules that this member may use (primitives.md §12).</summary>
internal sealed class RulesMonitor(SessionHost root, PeerFacts facts, MemberStore store)
{
    /// <summary>Gets the highest level that is already in use, or that every member has announced over a link that is up.</summary>
    public RulesLevel Level
    {
        get
        {
            var level = InUse;
            while (level < RulesLevel.Latest && FirstUnconfirmed(level + 1) is null)
                level++;
            return level;
        }
    }

    /// <summary>Gets the highest level that a partition at this member has reached.</summary>
    public RulesLevel InUse => store.RulesInUse;

    /// <summary>Explains why a level cannot be used yet and what to do.</summary>
    /// <returns>The message, or <see langword="null"/> if the level can be used.</returns>
    public string? Validate(RulesLevel level)
    {
        if (Level >= level || FirstUnconfirmed(level) is not { } id)
            return null;
        string release =
            level >= RulesLevel.V13 ? "0.4.0"
            : level >= RulesLevel.V9 ? "0.3.0"
            : "0.2.0";
        return facts.IsLinked(id)
            ? $"this needs release {release} at every member, and member {id.Value} runs an older release: upgrade it"
            : $"this needs release {release} at every member, and member {id.Value} is unreachable and may run an older release: "
                + "start it, or remove it from the cluster";
    }

    /// <summary>Records the level that a partition has applied, so that older releases refuse this data directory.</summary>
    public void OnApplied(RulesLevel level) => store.UseRules(level);

    /// <summary>Determines whether another member has announced a level.</summary>
    public bool HasAnnounced(ReplicaId id, RulesLevel level) => level == RulesLevel.Initial || facts.Has(id, MemberFeatures.Of(level));

    // An earlier announcement of an unreachable member does not count: its operator may be installing the older release again.
    private ReplicaId? FirstUnconfirmed(RulesLevel level)
    {
        var members = root.Configuration.Members;
        if (members.Length == 0)
            return root.Self;
        foreach (var m in members)
        {
            if (m.Id != root.Self && !(facts.IsLinked(m.Id) && HasAnnounced(m.Id, level)))
                return m.Id;
        }
        return null;
    }
}
