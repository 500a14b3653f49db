using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>Determines the level of replicated rules that this member may use (upgrades.md §1).</summary>
internal sealed class RulesMonitor
{
    private readonly SessionHost _root;
    private readonly PeerFacts _facts;
    private readonly MemberStore _store;

    public RulesMonitor(SessionHost root, Member member)
    {
        (_root, _facts, _store) = (root, member.Facts, member.Store);
        Outdated = new OutdatedMembers(this, member.Mesh, _facts, member.Notes);
        Window = member.Options.Rollback is { } rollback ? new RollbackWindow(rollback, this, root, member) : null;
    }

    public OutdatedMembers Outdated { get; }

    /// <summary>Gets the rollback window, or <see langword="null"/> if every level takes effect as soon as all members have it.</summary>
    public RollbackWindow? Window { get; }

    /// <summary>
    /// Gets the level for the requests of clients: the one in use, or a higher one without a rollback window that every member has
    /// announced over a link that is up.
    /// </summary>
    public RulesLevel Level
    {
        get
        {
            var level = InUse;
            while (level < (Window?.Floor ?? RulesLevel.Latest) && FirstUnconfirmed(level + 1) is null)
                level++;
            return level;
        }
    }

    /// <summary>Gets the level for the member's own writes. They begin no level beyond the one that groups and the autopilot need.</summary>
    public RulesLevel InternalLevel =>
        Window is null || Level <= Since.Autopilot ? Level
        : InUse > Since.Autopilot ? InUse
        : Since.Autopilot;

    /// <summary>Gets the level that a release must implement in order to open this member's data directory.</summary>
    public RulesLevel InUse => _store.RulesInUse;

    /// <summary>Explains why a level cannot be used yet and what to do.</summary>
    /// <returns>The message, or <see langword="null"/> if the level can be used.</returns>
    public string? Validate(RulesLevel level) =>
        Level >= level
            ? null
            : DescribeUnconfirmed(level > Window?.Floor ? RulesLevel.Latest : level)
                ?? $"this needs the rules of {Releases.Describe(level)}, but the rollback window is still open: end it with "
                    + "`quorate upgrade finish`, after which the cluster cannot be rolled back";

    /// <summary>Validates the level that a user's call needs, after ending the rollback window for it if that is allowed.</summary>
    /// <param name="call">Names the call in the log.</param>
    public string? Request(RulesLevel level, string call)
    {
        if (level > InUse && level > Window?.Floor)
            Window.EndFor(call);
        return Validate(level);
    }

    /// <summary>Names a member that may lack a level, with the remedy. Returns <see langword="null"/> if all have announced it.</summary>
    public string? DescribeUnconfirmed(RulesLevel level) =>
        FirstUnconfirmed(level) is not { } id
            ? null
            : $"this needs {Releases.Describe(level)} at every member, and member {id.Value} "
                + (
                    _facts.IsLinked(id) || Outdated.IsExcluded(id)
                        ? "runs an older release: upgrade it"
                        : "is unreachable and may run an older release: start it, or remove it from the cluster"
                );

    /// <summary>Records a level that the cluster uses, so that older releases refuse this data directory.</summary>
    public void OnApplied(RulesLevel level) => _store.UseRules(level);

    /// <summary>Determines whether another member has announced a level.</summary>
    public bool HasAnnounced(ReplicaId id, RulesLevel level) => level == RulesLevel.Initial || _facts.Has(id, MemberFeatures.Of(level));

    /// <summary>
    /// Finds a member that has not announced a level. An earlier announcement of an unreachable member does not count, because its
    /// operator may be installing the older release again.
    /// </summary>
    public ReplicaId? FirstUnconfirmed(RulesLevel level)
    {
        var members = _root.Configuration.Members;
        if (members.Length == 0)
            return _root.Self;
        foreach (var m in members)
        {
            if (m.Id != _root.Self && !(_facts.IsLinked(m.Id) && HasAnnounced(m.Id, level)))
                return m.Id;
        }
        return null;
    }

    public void OnFacts(ReplicaId peer, in PeerFact fact)
    {
        Window?.OnFacts(peer, fact.Release);
        Outdated.Check(peer, fact);
    }

    public void Poll(Instant now)
    {
        Window?.Poll(now.Micros);
        Outdated.Poll();
    }
}
