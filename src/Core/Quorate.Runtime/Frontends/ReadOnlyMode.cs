using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Frontends;

/// <summary>What a frontend needs to serve clients without a quorum.</summary>
internal interface IReadOnlyMode
{
    /// <summary>Gets whether read-only sessions may be served now. It is never true while <see cref="ISessions.Serving"/> is.</summary>
    bool IsActive { get; }

    /// <summary>Gets the source of session ids and passwords.</summary>
    IRandomSource Seed { get; }
}

/// <summary>Decides when a member without a quorum serves its applied state to read-only clients (zookeeper.md §2.9).</summary>
internal sealed class ReadOnlyMode(Member member, long delayMicros) : IReadOnlyMode
{
    private const string Description =
        "this member is in read-only mode: it has no quorum, and serves possibly outdated data to read-only ZooKeeper clients";
    private const string Unconfirmed =
        "read-only mode has not begun: this member has not confirmed its stored data since it started, and may need a quorum for that";

    /// <summary>Less than any election timeout, because ZAB declines a replay in every second phase of an election.</summary>
    private const long ReplayMicros = 20_000;

    private long _beginsAt = Instant.Never;
    private long _nextReplay;
    private bool _hasServed;
    private bool _isDue;

    /// <summary>Gets the decision of the last turn. Other threads may read it.</summary>
    public bool WasActive { get; private set; }

    public bool IsActive => WasActive && LacksQuorum && IsIntact;
    public IRandomSource Seed => member.Seed;
    public string[] Warnings => _isDue ? [WasActive ? Description : Unconfirmed] : [];
    public long NextWake => _beginsAt > member.Now.Micros ? _beginsAt : Instant.Never;

    private ReplicaHost Host => member.Host!;
    private bool HasProof => member.Now.Micros < member.Sessions.ProvenUntil;
    private bool LacksQuorum => !member.Sessions.Serving && !HasProof;

    private bool IsIntact =>
        Host is { Begun: true, IsSuspended: false, IsBusy: false, Status.Marked: 0 }
        && member is { IsClosing: false, Removed: false, History.ConflictCount: 0, ClusterConflict: "", Sessions.Veto.IsActive: false }
        && ListsThisDirectory(member.KnownConfiguration);

    /// <summary>Gets whether the state is at least as new as what this directory is known to have served.</summary>
    private bool HasCaughtUp =>
        (_hasServed || (Host.History.SavedIndex > 0 && member.Sessions.AppliedIndex >= Host.History.SavedIndex))
        && (WasActive || Host.Unapplied == 0)
        && member.Sessions.Table.HoldBack is null
        && ListsThisDirectory(member.Sessions.Configuration);

    public void Poll(Instant now)
    {
        _hasServed |= member.Sessions.Serving;
        _beginsAt = HasProof ? Instant.Never : Math.Min(_beginsAt, now.Micros + delayMicros);
        _isDue = now.Micros >= _beginsAt && LacksQuorum && IsIntact;
        if (_isDue && now.Micros >= _nextReplay)
            ReplayRemembered(now);
        if (WasActive == (_isDue && HasCaughtUp))
            return;
        WasActive = !WasActive;
        if (WasActive)
            member.Notes.Log(LogEvent.ReadOnlyStarted, Severity.Warning, $"{Description} (zxid 0x{member.Sessions.LastZxid:x})");
        else
            member.Notes.Log(LogEvent.ReadOnlyEnded, Severity.Info, $"read-only mode has ended: {EndReason}");
    }

    /// <summary>Lets the core deliver what the previous process had applied. A core may decline, so this is repeated.</summary>
    private void ReplayRemembered(Instant now)
    {
        _nextReplay = now.Micros + ReplayMicros;
        var known = Host.History.Known;
        if (known.Index > Host.Status.Commit)
            Host.Notify(now, new AppliedEarlier(known.Index, known.Term));
    }

    private string EndReason => LacksQuorum ? "this member's data may no longer be served" : "this member has contact with a quorum";

    private bool ListsThisDirectory(ClusterConfiguration configuration) =>
        configuration.Names(member.Options.Self, member.Sessions.Directory);
}
