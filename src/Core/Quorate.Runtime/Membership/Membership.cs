using Quorate.Protocols.Quorums;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>A membership operation that an operator requests. Keep cancels a drain, and Voters replaces all voters.</summary>
internal enum MembershipChange : byte
{
    Add,
    Remove,
    Promote,
    Keep,
    Voters,
}

/// <summary>
/// Changes the configuration, one voter at a time (Raft §4.1). A listed member that returns with an unknown data directory regains its vote
/// automatically in two committed changes (storage.md §6.3): the old directory loses its vote, and the new one gets a vote after catching
/// up. Refusals reach members of other releases, so their wording is frozen.
/// </summary>
internal sealed class Membership(SessionHost sessions, IEventLog eventLog, WindowCapacity capacity, MemberStore store, string ownAddress)
{
    private const long RetryMicros = 250_000;

    /// <summary>The age at which a member's last report is too old to justify its promotion.</summary>
    private const long PromotionSilenceMicros = 500_000;

    /// <summary>The most entries by which a member may trail the leader when it is promoted. Under load, it always trails by some.</summary>
    private const long PromotionLagEntries = 10_000;

    private readonly ulong[] _linked = new ulong[256];

    private long _next;
    private long _votesSince = -1;
    private bool _asked;
    private string? _postponed;
    private ReplicaId _stepped;

    /// <summary>
    /// Determines whether a member whose journal has damage of unknown content may restart with a new directory. That requires the other
    /// voters to be a quorum in every partition (storage.md §2.1).
    /// </summary>
    public static bool OthersAreAQuorum(LostJournal lost)
    {
        var known = ConfigurationsOf(lost);
        return known.Count > 0 && known.TrueForAll(configuration => HasQuorum(configuration, new Others(lost.Identity.Self)));
    }

    /// <summary>Determines whether the specified voters form both an election quorum and a write quorum.</summary>
    internal static bool HasQuorum<T>(ClusterConfiguration configuration, in T present)
        where T : struct, IVoterValues =>
        QuorumSystem.Reached(configuration, QuorumPhase.Election, present) >= 1
        && QuorumSystem.Reached(configuration, QuorumPhase.Write, present) >= 1;

    private readonly struct Others(ReplicaId self) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == self ? 0 : 1;
    }

    /// <summary>
    /// Determines whether the root is damaged and this member is its only voter, in which case it must stop (storage.md §2.4). A damaged
    /// group partition is closed instead (partitions.md §5).
    /// </summary>
    public static bool IsAlone(LostJournal lost)
    {
        if (!lost.Damage.Any(static d => d.Partition <= 0))
            return false;
        var root = ConfigurationsOf(lost with { Configurations = [.. lost.Configurations.Where(static c => c.Partition == 0)] });
        return root is [{ VoterCount: 1 } only] && only.Find(lost.Identity.Self) is { Voter: true };
    }

    /// <summary>
    /// Lists the configurations in the journal. If the root has none, its bootstrap configuration is used, which is in no journal.
    /// </summary>
    private static List<ClusterConfiguration> ConfigurationsOf(LostJournal lost)
    {
        var known = lost.Configurations.Select(static c => c.Configuration).ToList();
        if (
            !lost.Configurations.Any(static c => c.Partition == 0)
            && lost.Identity.Formed
            && Bootstrap.BootstrapRecord.Decode(lost.Identity.BootstrapState.Span) is { } formed
        )
            known.Add(formed.Configuration);
        return known;
    }

    /// <summary>Gets a value indicating whether this is the membership of the root, and so of the whole cluster.</summary>
    public bool IsRoot { get; init; } = true;

    /// <summary>Gets a value indicating whether no other directory can take over a member's id (joining.md §4.1).</summary>
    public bool KeepsDirectories { get; init; }

    /// <summary>Gets the server lines that this member was started with.</summary>
    public IReadOnlyList<ServerLine> Servers { get; init; } = [];

    /// <summary>Gets the rules levels of the members. Only the root needs them.</summary>
    public RulesMonitor? Levels { get; init; }

    /// <summary>Gets a value indicating whether the catalog decides the members, so that no changes are proposed here.</summary>
    public bool IsDecidedElsewhere { get; init; }

    /// <summary>
    /// Gets or sets a value indicating whether another partition of this member has yet to regain its vote. Earlier directories may then
    /// hold the only copy.
    /// </summary>
    public bool OtherPartitionsRecovering { get; set; }

    /// <summary>Gets or sets the replica that takes proposals. It is <see langword="null"/> before bootstrap.</summary>
    public ReplicaHost? Host { get; set; }

    public void OnLinkUp(ReplicaId peer, ulong directory) => _linked[peer.Value] = directory;

    public void OnLinkDown(ReplicaId peer) => _linked[peer.Value] = 0;

    public long NextWake =>
        !IsDecidedElsewhere && sessions.Leading && sessions.Configuration.Rule.Kind != QuorumKind.Byzantine ? _next : Instant.Never;

    public void Poll(Instant now)
    {
        ForgetOldDirectories();
        if (sessions.Configuration.Rule.Kind == QuorumKind.Byzantine)
            return; // operators replace lost members there (pbft.md §17 H6)
        if (IsDecidedElsewhere || !sessions.Leading || Host is null || now.Micros < _next)
            return;
        _next = now.Micros + RetryMicros;
        if (!_asked && sessions.ConfigurationIndex == Host.Status.ConfigurationIndex)
            Step(now);
    }

    private void Step(Instant now) // a separate method, so that its closures are not allocated in every turn
    {
        // A member that was bootstrapped without --members must record its address before others can join.
        if (ownAddress.Length > 0 && sessions.Configuration.Find(sessions.Self) is { Address.Length: 0 } self)
        {
            Propose(sessions.Configuration.With(self with { Address = ownAddress }), (_, _) => { });
            return;
        }
        if (NextStep(sessions.Configuration, sessions.Self, _stepped, _linked, id => CaughtUp(id, now)) is not { } step)
            return;
        _stepped = step.Id;
        if (
            KeepsDirectories
            && sessions.Configuration.Find(step.Id) is { Directory: not 0 } named
            && named.Directory != _linked[step.Id.Value]
        )
            return;
        Propose(step.Next, (_, _) => { });
    }

    /// <summary>Performs an operator's change. The answer is an error, or <see langword="null"/> on success.</summary>
    public void Change(MembershipChange change, ReplicaId id, string address, Action<ChangeError?> answer)
    {
        var present = sessions.Configuration;
        if (Validate(change, id, address) is { } wrong)
        {
            answer(wrong);
            return;
        }
        var next = change switch
        {
            MembershipChange.Add => WithLearner(new ConfiguredMember(id, _linked[id.Value], false, address)),
            MembershipChange.Remove => present.Without(id),
            MembershipChange.Keep => present,
            _ => present.With(present.Find(id)! with { Voter = true, Returning = false }),
        };
        if (ReferenceEquals(next, present))
            answer(null);
        else
            ProposeAsked(next, answer);
    }

    /// <summary>Adds a learner, with its server line if this member's file has one, so that /zookeeper/config matches the file.</summary>
    private ClusterConfiguration WithLearner(ConfiguredMember learner)
    {
        var present = sessions.Configuration;
        var line = Servers.FirstOrDefault(s => s.MemberId == learner.Id && s.DialedAddress == learner.Address);
        var next = present.With(learner with { Server = line });
        return present.HasServerLines && Bootstrap.ServerAgreement.ValidateSize(next) is null ? next : present.With(learner);
    }

    /// <summary>Explains why the cluster cannot take the new members of a configuration, or returns <see langword="null"/>.</summary>
    public string? ValidateAdditions(ClusterConfiguration next)
    {
        for (int count = sessions.Configuration.Members.Length + 1; count <= next.Members.Length; count++)
            if (ValidateGrowth(count) is { } tooMany)
                return tooMany;
        return LacksAddress && next.Members.Any(m => sessions.Configuration.Find(m.Id) is null) ? WithoutAddress(sessions.Self) : null;
    }

    private bool LacksAddress => ownAddress.Length == 0 && sessions.Configuration.Find(sessions.Self)?.Server is null;

    /// <summary>Explains why a change would be refused now, or returns <see langword="null"/>.</summary>
    public ChangeError? Validate(MembershipChange change, ReplicaId id, string address) =>
        ValidateLeadership() ?? ValidateChange(change, id, address, sessions.Configuration);

    /// <summary>
    /// Makes exactly these members voters, and the other voters learners. Only protocols that allow it in one record accept this (zab.md
    /// §4.2).
    /// </summary>
    public void SetVoters(IReadOnlyCollection<ReplicaId> voters, Action<ChangeError?> answer)
    {
        var next = sessions.Configuration;
        var wrong = ValidateLeadership();
        foreach (var id in voters)
            if (next.Find(id) is not { Voter: true })
                wrong ??= ValidateChange(MembershipChange.Promote, id, "", next);
        foreach (var m in next.Members)
            next = next.With(m with { Voter = voters.Contains(m.Id), Returning = false });
        if (wrong is null)
            ProposeAsked(next, answer);
        else
            answer(wrong);
    }

    /// <summary>Explains why no change can be proposed now. If it returns null, the applied configuration is the latest.</summary>
    public ChangeError? ValidateLeadership() =>
        !sessions.Leading || Host is null ? ChangeError.NotLeading
        : _asked || sessions.ConfigurationIndex != Host.Status.ConfigurationIndex ? ChangeError.OtherChange
        : null;

    private void ProposeAsked(ClusterConfiguration next, Action<ChangeError?> answer) =>
        Propose(next, (outcome, reason) => answer(ChangeOutcome.ErrorOf(outcome, reason)));

    private ChangeError? ValidateChange(MembershipChange change, ReplicaId id, string address, ClusterConfiguration present) =>
        FindRefusal(change, id, address, present) is { } refusal ? ChangeError.Refused(refusal)
        : change == MembershipChange.Promote && (present.Find(id)!.Directory == 0 || !CaughtUp(id, sessions.Now))
            ? new(ChangeFailure.Busy, $"member {id.Value} has not caught up yet")
        : null;

    private string? FindRefusal(MembershipChange change, ReplicaId id, string address, ClusterConfiguration present)
    {
        var member = present.Find(id);
        return change switch
        {
            MembershipChange.Add when member is not null => $"member {id.Value} is in the configuration already",
            MembershipChange.Add or MembershipChange.Promote when Levels?.Outdated.Describe(id) is { } outdated => outdated,
            MembershipChange.Add when ValidateGrowth(present.Members.Length + 1) is { } tooMany => tooMany,
            MembershipChange.Add when address.Length == 0 => "an address HOST:PORT is needed",
            MembershipChange.Add when LacksAddress => WithoutAddress(sessions.Self),
            MembershipChange.Add when Array.Find(present.Members, m => m.Address == address) is { } other =>
                $"{address} is the address of member {other.Id.Value}",
            MembershipChange.Remove or MembershipChange.Keep when member is null => $"member {id.Value} is not in the configuration",
            MembershipChange.Remove when member!.Voter && present.VoterCount == 1 => "the last voter cannot be removed",
            MembershipChange.Promote when member is null => $"member {id.Value} is not in the configuration",
            MembershipChange.Promote when member!.Voter => $"member {id.Value} votes already",
            MembershipChange.Promote when present.VoterCount >= Limits.MaxVoters => $"there are {Limits.MaxVoters} voters already",
            MembershipChange.Promote when member!.Directory == 0 && _linked[id.Value] == 0 =>
                $"member {id.Value} was never heard: start it, with the members of this group and itself in --members",
            _ => null,
        };
    }

    /// <summary>Explains why some member could not restart in a cluster of this size, or returns <see langword="null"/>.</summary>
    public string? ValidateSize(int members) =>
        capacity.Validate(members) ?? Levels?.Outdated.ValidateSize(sessions.Configuration, capacity, members);

    private string? ValidateGrowth(int members)
    {
        if ((ValidateSize(members) ?? WindowCapacity.ValidateCount(members)) is { } tooMany)
            return tooMany;
        if (members - 1 > store.Identity.MaxSeen)
            return $"this cluster may have at most {store.Identity.MaxSeen + 1} members, because the long addresses of its initial "
                + "members leave no space for more in the identity file";
        return capacity.OutgrowsOldReleases(members) ? Levels?.Validate(Since.LargeClusters) : null;
    }

    /// <summary>Returns the error for adding a member when this one has no peer address.</summary>
    internal static string WithoutAddress(ReplicaId self) =>
        $"member {self.Value} was started without --members: it has no address where another one could reach it; start it again with --members {self.Value}=HOST:PORT";

    /// <summary>Proposes a configuration. The caller has checked <see cref="ValidateLeadership"/> in the same step.</summary>
    public void Propose(ClusterConfiguration next, Action<AnswerKind, string?> answer)
    {
        _asked = true;
        string wanted = next.ToString();
        bool isRetry = wanted == _postponed; // it is repeated many times per second while a member catches up
        if (!isRetry)
            eventLog.Log(LogEvent.Configuration, Severity.Info, $"proposing the configuration {wanted}");
        Host!.Ask(ProposalKind.Configuration, next, default, (outcome, reason) =>
        {
            _asked = false;
            _postponed = outcome == AnswerKind.Busy ? wanted : null;
            if (ChangeOutcome.ErrorOf(outcome, reason) is { } error && !(isRetry && outcome == AnswerKind.Busy))
                eventLog.Log(LogEvent.Configuration, Severity.Info, $"the configuration change did not complete: {error}");
            answer(outcome, reason);
        });
    }

    /// <summary>
    /// Returns the next change that a returning member needs, or <see langword="null"/>. Members take turns, so that a change that is
    /// refused repeatedly cannot block the others.
    /// </summary>
    internal static (ReplicaId Id, ClusterConfiguration Next)? NextStep(
        ClusterConfiguration present,
        ReplicaId self,
        ReplicaId stepped,
        ulong[] linked,
        Func<ReplicaId, bool> caughtUp
    )
    {
        var members = present.Members;
        int first = 0;
        while (first < members.Length && members[first].Id <= stepped)
            first++;
        for (int i = 0; i < members.Length; i++)
        {
            var m = members[(first + i) % members.Length];
            if (m.Id != self && StepOf(m, present, linked[m.Id.Value], caughtUp) is { } next)
                return (m.Id, next);
        }
        return null;
    }

    private static ClusterConfiguration? StepOf(
        ConfiguredMember m,
        ClusterConfiguration present,
        ulong linked,
        Func<ReplicaId, bool> caughtUp
    )
    {
        if (linked == 0)
            return null;
#if MUTANTS
        if (Mutants.On(Mutant.OneChangeReplacement) && linked != m.Directory)
            return present.With(m with { Directory = linked });
#endif
        Rules.Reached(Rule.WipedMemberLostItsVote, linked != m.Directory && m.Voter);
        if (linked != m.Directory)
            return present.With(m with { Directory = linked, Voter = false, Returning = m.Voter || m.Returning });
        Rules.Reached(Rule.WipedMemberGotItBack, m is { Voter: false, Returning: true } && caughtUp(m.Id));
        return m is { Voter: false, Returning: true } && caughtUp(m.Id) ? present.With(m with { Voter = true, Returning = false }) : null;
    }

    /// <summary>Determines whether a member has recently reported that it applied nearly all committed entries.</summary>
    public bool CaughtUp(ReplicaId id, Instant now)
    {
        var (applied, heardAt) = sessions.ReportOf(id);
        return now.Micros - heardAt < PromotionSilenceMicros && applied + PromotionLagEntries >= sessions.AppliedIndex && applied > 0;
    }

    /// <summary>Deletes this member's earlier directories once its current one is a voter (storage.md §2.1).</summary>
    private void ForgetOldDirectories()
    {
        if (!IsRoot || OtherPartitionsRecovering || sessions.ConfigurationIndex == _votesSince)
            return;
        _votesSince = sessions.ConfigurationIndex;
        bool mayStayLearner = KeepsDirectories && sessions.Configuration.Names(sessions.Self, store.Identity.Directory);
        if (Host is not null && (mayStayLearner || sessions.Configuration.IsVoter(sessions.Self, store.Identity.Directory)))
            store.RemoveOldDirectories();
    }
}
