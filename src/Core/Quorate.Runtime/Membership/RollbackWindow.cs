using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Membership;

/// <summary>The settings of a <see cref="RollbackWindow"/>.</summary>
/// <param name="WindowMicros">The length of the window, or <see cref="Hold"/>.</param>
/// <param name="Floor">The highest level that needs no window. Tests lower it, so that existing calls need a new level.</param>
internal sealed record RollbackOptions(long WindowMicros, RulesLevel Floor = Releases.Of040)
{
    /// <summary>The length that keeps the window open until an operator ends it. Adding it to a time does not overflow.</summary>
    public const long Hold = long.MaxValue / 4;
}

/// <summary>
/// Keeps the rules of the previous release after an upgrade, and decides when the new ones take effect (upgrades.md §2). Nothing is stored
/// while the window is open. Its end raises the format of this member's directory, and the other members follow its announcement.
/// </summary>
internal sealed class RollbackWindow
{
    private const long PollMicros = 100_000;

    private readonly RollbackOptions _options;
    private readonly RulesMonitor _rules;
    private readonly SessionHost _root;
    private readonly Member _member;

    /// <summary>The time on this member's clock since which each member has seen all members upgraded, or Never.</summary>
    private readonly long[] _upgradedAt = [.. Enumerable.Repeat(Instant.Never, 256)];
    private (RulesLevel InUse, bool IsNew, long UpgradedAt) _announced;
    private bool _isNew;
    private bool _hasSeenOlder;
    private long _next;

    public RollbackWindow(RollbackOptions options, RulesMonitor rules, SessionHost root, Member member)
    {
        (_options, _rules, _root, _member) = (options, rules, root, member);
        _isNew = member.Store.IsEmpty && member.Options.Import is null;
        _announced = (rules.InUse, _isNew, Instant.Never);
        member.Facts.Release = DescribeOwn;
    }

    /// <inheritdoc cref="RollbackOptions.Floor"/>
    public RulesLevel Floor => _options.Floor;

    public bool IsOpen => _rules.InUse < RulesLevel.Latest;

    /// <summary>Gets the release to which the cluster can be rolled back while the window is open.</summary>
    public string Release => Releases.NameOf(_rules.InUse > Floor ? _rules.InUse : Floor);

    /// <summary>Gets the members that hold the window open.</summary>
    public IEnumerable<ReplicaId> Holders => Members.Where(id => FactOf(id)?.WindowMicros == RollbackOptions.Hold);

    /// <summary>Gets the time at which the longest window of any member ends, or Never while it is held or has not begun.</summary>
    public long EndsAt =>
        Members.Select(id => _upgradedAt[id.Value]).DefaultIfEmpty(Instant.Never).Max() is var begun
        && begun != Instant.Never
        && !Holders.Any()
            ? begun + Members.Max(id => FactOf(id)?.WindowMicros ?? 0)
            : Instant.Never;

    private IEnumerable<ReplicaId> Members => _root.Configuration.Members.Select(static m => m.Id);

    private ref long OwnUpgradedAt => ref _upgradedAt[_root.Self.Value];

    /// <summary>Only a member that serves knows the current configuration.</summary>
    private bool IsUpgraded => _root.Serving && _rules.FirstUnconfirmed(RulesLevel.Latest) is null;

    /// <summary>Ends the window for an operator, even if it is held. Returns why it cannot end, or <see langword="null"/>.</summary>
    public ChangeError? Finish()
    {
        if (!IsOpen)
            return null;
        if (!IsUpgraded)
            return ChangeError.Refused(
                _rules.DescribeUnconfirmed(RulesLevel.Latest) ?? "this member is not serving, so it cannot finish the upgrade: try again"
            );
        End("an operator has finished the upgrade");
        return null;
    }

    /// <summary>Ends the window for a call that needs the new rules, unless it is held or a member may still need it.</summary>
    public void EndFor(string call)
    {
        if (IsUpgraded && !Holders.Any())
            End($"{call} needs the new rules");
    }

    public void OnFacts(ReplicaId peer, ReleaseFact? fact)
    {
        _isNew &= fact is { IsNew: true };
        _upgradedAt[peer.Value] = fact is { UpgradedMicros: >= 0 and var elapsed } ? _member.Now.Micros - elapsed : Instant.Never;
        _next = 0;
    }

    public void Poll(long now)
    {
        if (IsOpen && (_isNew || now >= _next))
        {
            _next = now + PollMicros;
            Advance(now);
        }
        Announce();
    }

    private void Advance(long now)
    {
        if (FindEndedPeer() is { } peer)
            End($"it has ended at member {peer.Value}", FactOf(peer)!.Value.InUse);
        else if (Members.Any(id => _member.Facts.Lacks(id, MemberFeatures.Of(RulesLevel.Latest))))
            (OwnUpgradedAt, _hasSeenOlder) = (Instant.Never, true);
        else if (!IsUpgraded)
            return;
        else if (_isNew)
            _rules.OnApplied(RulesLevel.Latest);
        else if (OwnUpgradedAt == Instant.Never)
            Begin(now);
        else if (now >= EndsAt)
            End("its time has passed");
    }

    /// <summary>A restarted member continues the time of the others, so that regular deployments do not keep the window open.</summary>
    private void Begin(long now)
    {
        var known = Members.Select(id => _upgradedAt[id.Value]).Where(static at => at != Instant.Never);
        OwnUpgradedAt = _hasSeenOlder ? now : known.DefaultIfEmpty(now).Max();
        _member.Notes.Log(
            LogEvent.Configuration,
            Severity.Info,
            $"all members run {Releases.Describe(RulesLevel.Latest)}. The cluster can be rolled back to release {Release} until its "
                + "rollback window ends"
        );
    }

    private ReplicaId? FindEndedPeer()
    {
        foreach (var m in _root.Configuration.Members)
            if (FactOf(m.Id)?.InUse is { } level && level > Floor && level > _rules.InUse && _member.Facts.IsLinked(m.Id))
                return m.Id;
        return null;
    }

    private void End(string reason, RulesLevel level = RulesLevel.Latest)
    {
        string release = Release;
        _rules.OnApplied(level);
        Announce(); // before any entry of that level
        if (!_isNew)
            _member.Notes.Log(
                LogEvent.Configuration,
                Severity.Info,
                $"the rollback window has ended, because {reason}. Release {release} can no longer run this cluster"
            );
    }

    private void Announce()
    {
        if (_announced == (_rules.InUse, _isNew, OwnUpgradedAt))
            return;
        _announced = (_rules.InUse, _isNew, OwnUpgradedAt);
        _member.Facts.Announce();
    }

    private ReleaseFact? FactOf(ReplicaId id) => id == _root.Self ? DescribeOwn() : _member.Facts.Of(id)?.Release;

    private ReleaseFact DescribeOwn() =>
        new(
            _rules.InUse,
            _isNew,
            _options.WindowMicros,
            OwnUpgradedAt == Instant.Never ? -1 : _member.Now.Micros - OwnUpgradedAt,
            _member.Options.Storage.SegmentBytes
        );
}
