using System.ComponentModel;
using System.Globalization;
using Quorate.Protocols.CasPaxos;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Registers;

/// <summary>
/// Hosts a member of a leaderless register group (CASPaxos). It has no sessions or frontend, and sends no snapshots, because each replica
/// keeps its own records. Membership changes use epochs (decision 0013).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterMember : IMemberKind
{
    /// <summary>The name of the protocol in settings and in the data directory.</summary>
    public const string Protocol = "caspaxos";

    /// <summary>How long a removed member is still dialed.</summary>
    private const long DialRemovedMicros = 60_000_000;

    private readonly List<(ConfiguredMember Member, long Until)> _gone = [];
    private Member? _member;
    private ReplicaHost? _host;
    private RegisterConflicts? _conflicts;
    private ClusterConfiguration? _dialled;
    private bool _linksNotified;
    private bool _hasCaughtUp;

    internal RegisterState Registers { get; } = new();

    /// <summary>Gets the current configuration, or the listed members before bootstrap.</summary>
    internal ClusterConfiguration Configuration => _host is { Begun: true } host ? host.Core.Configuration : _member!.Listed;

    /// <summary>Gets the core's state for reading, or <see langword="null"/> until its records are loaded.</summary>
    internal CasPaxosState? Group => _host is { Begun: true, Core: CasPaxosCore core } ? core.State : null;

    /// <summary>Gets the number of stored registers, not counting the one that holds the group's configuration.</summary>
    internal int Count => Group is { } group ? group.Registers.Count - (group.Registers.ContainsKey(Epoch.Key) ? 1 : 0) : 0;

    /// <summary>Gets a value indicating whether a copy or another cluster keeps this member from serving (storage.md §6.5, §6.6).</summary>
    internal bool IsWithheld => _member!.ConflictWait is not null || IsSuspended;

    /// <inheritdoc cref="RegisterConflicts.Messages"/>
    internal string[] Conflicts => _conflicts?.Messages ?? [];

    /// <inheritdoc cref="RegisterAdvice.WithoutVote"/>
    internal ReplicaId[] WithoutVote => _host is null ? [] : Advice.WithoutVote;

    /// <summary>Gets what to do if so many voters came back without their records that no majority is left, or an empty string.</summary>
    internal string QuorumLoss =>
        (Group is { LossLogged: true } || (_host is not null && Advice.OlderCopies.Length > 0)) && Advice.IsQuorumLost ? Advice.Loss : "";

    private RegisterAdvice Advice => new(_member!.PeerView, _member.Store, _conflicts!.Copy);

    private ReplicaId Self => _member!.Options.Self;

    private bool IsSuspended => _member!.HasOlderCopy || _member.IsDuplicate || _conflicts is { Copy.IsNone: false };

    ReplicaHost? IMemberKind.Host => _host;
    IReplicaState IMemberKind.State => Registers;
    ClusterConfiguration IMemberKind.Configuration => Configuration;
    ClusterConfiguration IMemberKind.Newest => Group is null ? _host!.Recorded!.Configuration : Configuration;
    bool IMemberKind.HasCaughtUp => _hasCaughtUp;
    bool IMemberKind.HasConflict => _conflicts!.Copy == Self;

    /// <summary>Gets the configuration of a member that has recognized this one as an older copy.</summary>
    ClusterConfiguration? IMemberKind.Reported =>
        _member!.Store.History.Witnesses is [var witness, ..] ? _member.Facts.Of(new ReplicaId(witness))?.Registers?.Configuration : null;

    /// <summary>Gets a value indicating whether the records are loaded, this member is in the group, and a majority is linked.</summary>
    bool IMemberKind.Serving
    {
        get
        {
            if (Group is not { InactiveReason: null } || IsWithheld)
                return false;
            int voters = 0;
            int here = 0;
            foreach (var m in Configuration.Members)
            {
                if (!m.Voter)
                    continue;
                voters++;
                if (_member!.PeerView.IsLinkedAsRecorded(m) && !_member.PeerView.RunsOnOlderCopy(m.Id))
                    here++;
            }
            return here > voters / 2;
        }
    }

    /// <summary>Adds a member that joined after bootstrap. Its address is in its records, which are loaded later.</summary>
    ClusterConfiguration? IMemberKind.Recorded(MemberStore store, BootstrapRecord? stored) =>
        stored?.Configuration is { } formed && formed.Find(store.Identity.Self) is null
            ? formed.With(new ConfiguredMember(store.Identity.Self, store.Identity.Directory, false, ""))
            : stored?.Configuration;

    void IMemberKind.Open(Instant now, Member member, BootstrapRecord? stored, string ownAddress) => _member = member;

    void IMemberKind.Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed)
    {
        _host = host;
        host.Start(now, Self, seed, formed);
    }

    ulong IMemberKind.Features => MemberFeatures.RegisterProgress;

    void IMemberKind.Start(Instant now) =>
        _conflicts = new(_member!.PeerView, _member.Mesh, _member.Facts, _member.Directories, _member.Store, _member.Notes);

    void IMemberKind.Poll(Instant now)
    {
        _conflicts!.Poll(now, ((IMemberKind)this).Newest, Group is null ? -1 : Registers.AppliedIndex);
        _host!.Suspend(IsSuspended);
        _host.Poll(now);
        _linksNotified = _linksNotified || _member!.Linked.TryNotifyLinks(now, _host);
        if (Group is not { } group)
            return;
        Dial(now);
        if (_hasCaughtUp || !group.Votes)
            return;
        _hasCaughtUp = true;
        _member!.Store.RemoveOldDirectories(); // not needed any more once this one votes (storage.md §2.1)
    }

    void IMemberKind.OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run) => _host?.OnLinkUp(now, peer, directory, run);

    void IMemberKind.OnFacts(ReplicaId from, in PeerFact fact) => _conflicts!.OnFacts(from, fact);

    void IMemberKind.OnLinkDown(Instant now, ReplicaId peer) => _host?.OnLinkDown(now, peer);

    bool IMemberKind.OnFrame(Instant now, in Sender from, FrameKind kind, ReadOnlySpan<byte> body) =>
        kind != FrameKind.Protocol || _host is null || _host.OnFrame(now, from, body);

    void IMemberKind.Stop() => Registers.Stop();

    /// <summary>
    /// Changes the membership. The answer is an error, or <see langword="null"/> on success. An added member gets its vote
    /// automatically after catching up.
    /// </summary>
    internal void Change(MembershipChange change, ReplicaId id, string address, Action<ChangeError?> answer)
    {
        if (Validate(change, id, address) is { } wrong)
        {
            answer(new(Group is null ? ChangeFailure.Busy : ChangeFailure.Refused, wrong));
            return;
        }
        var next =
            change == MembershipChange.Remove
                ? Configuration.Without(id)
                : Configuration.With(new ConfiguredMember(id, _member!.PeerView.DirectoryOf(id), false, address, Returning: true));
        _host!.Ask(ProposalKind.Configuration, next, default, (outcome, reason) => answer(ChangeOutcome.ErrorOf(outcome, reason)));
    }

    private string? Validate(MembershipChange change, ReplicaId id, string address)
    {
        var present = Configuration;
        return Group is null
            ? "this member is still starting"
            : change switch
            {
                MembershipChange.Promote => "caspaxos does not use promotion: a member becomes a voter automatically when it has caught up",
                MembershipChange.Add when present.Find(id) is not null => $"member {id.Value} is already in the group",
                MembershipChange.Add when address.Length == 0 => "an address HOST:PORT is needed",
                MembershipChange.Add when Array.Find(present.Members, m => m.Address == address) is { } other =>
                    $"{address} is the address of member {other.Id.Value}",
                MembershipChange.Add when _member!.PeerAddress.Length == 0 => Membership.Membership.WithoutAddress(Self),
                MembershipChange.Remove when present.Find(id) is null => $"member {id.Value} is not in the group",
                _ => null,
            };
    }

    /// <summary>Gets a description of the membership change in progress, or an empty string.</summary>
    internal string Activity
    {
        get
        {
            if (Group is not { } group)
                return "";
            if (group.InactiveReason is { } aside)
                return "not participating: " + aside;
            var parts = new List<string>();
            if (group.Change is { } change)
                parts.Add(
                    change.Decides
                        ? "the next configuration is being decided"
                        : string.Create(
                            CultureInfo.InvariantCulture,
                            $"scanning the registers before {(group.Votes ? "the group changes" : "this member votes")}: {change.Scanned:#,0} "
                                + $"so far"
                        )
                );
            foreach (var m in group.Epoch.Configuration.Members)
            {
                if (m.Voter || m.Id == Self)
                    continue;
                parts.Add(
                    $"member {m.Id.Value} " + (m.Directory == 0 ? "was added but has not connected yet" : "is catching up before it votes")
                );
            }
            return string.Join("; ", parts);
        }
    }

    /// <summary>
    /// Dials the members of the current epoch, those in the settings, and for a while those that were removed, so that they learn of it.
    /// </summary>
    private void Dial(Instant now)
    {
        var present = Configuration;
        if (ReferenceEquals(present, _dialled) && _gone.RemoveAll(g => now.Micros >= g.Until) == 0)
            return;
        foreach (var m in _dialled?.Members ?? [])
            if (m.Id != Self && present.Find(m.Id) is null)
                _gone.Add((m, now.Micros + DialRemovedMicros));
        _gone.RemoveAll(g => present.Find(g.Member.Id) is not null);
        _dialled = present;
        _member!.Mesh.SetPeers(PeerAddresses.Of(Self, present.Members, _gone, _member.Options.Members));
    }
}
