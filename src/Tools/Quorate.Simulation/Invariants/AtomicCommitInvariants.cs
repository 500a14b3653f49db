using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Invariants;

/// <summary>
/// Checks the global invariants of atomic commit (§1, §14). The simulator, a test or the explorer reports durable records, sent messages,
/// resource actions and client results. Each protocol adds checks for its own records and messages.
/// </summary>
internal abstract class AtomicCommitInvariants
{
    private readonly SortedDictionary<TransactionId, TransactionHistory> _known = [];

    /// <summary>What has been observed of one transaction.</summary>
    protected sealed class TransactionHistory
    {
        public ReplicaId[] Participants { get; set; } = [];
        public SortedDictionary<ReplicaId, ResourceReply> Votes { get; private init; } = [];

        /// <summary>The participants whose Yes vote is durable, and those whose commit is durable.</summary>
        public SortedSet<ReplicaId> Prepared { get; private init; } = [];
        public SortedSet<ReplicaId> Committed { get; private init; } = [];

        /// <summary>Whether a commit decision is durable, so that no crash can reverse it.</summary>
        public bool IsDecided { get; set; }
        public SortedDictionary<ReplicaId, bool> Outcomes { get; private init; } = [];
        public bool? Answered { get; set; }

        public TransactionHistory Copy() =>
            new()
            {
                Participants = Participants,
                Votes = new(Votes),
                Prepared = new(Prepared),
                Committed = new(Committed),
                IsDecided = IsDecided,
                Outcomes = new(Outcomes),
                Answered = Answered,
            };
    }

    /// <summary>Observes a member's record becoming durable.</summary>
    public abstract void Recorded(ReplicaId by, in Payload record);

    /// <summary>Checks that an outgoing message depends only on durable state.</summary>
    public abstract void OnSend(ReplicaId from, ProtocolMessage message);

    public abstract AtomicCommitInvariants Copy();

    /// <summary>Records a client's commit request.</summary>
    public void OnRequested(CommitRequest request) => Of(request.Id).Participants = request.Participants;

    /// <summary>Records a resource's vote. Only its first vote counts.</summary>
    public void Voted(ReplicaId by, TransactionId id, ResourceReply vote) => Of(id).Votes.TryAdd(by, vote);

    /// <summary>Checks the outcome that a resource applied: AC1 (all agree), AC2 (never reversed), AC3 (commit needs all votes).</summary>
    public void Ended(ReplicaId by, TransactionId id, bool commits)
    {
        var t = Of(id);
        bool same = !t.Outcomes.TryGetValue(by, out bool before) || before == commits;
        Invariant.That(same, "Stability", $"{by} applied two different outcomes to {id}");
        t.Outcomes[by] = commits;
        foreach (var (other, outcome) in t.Outcomes)
            Invariant.That(outcome == commits, "Agreement", $"{id} {Describe(commits)} at {by} and {Describe(outcome)} at {other}");
        if (commits)
            AllVoted(t, id);
        bool told = t.Answered ?? commits;
        Invariant.That(
            told == commits,
            "AnswerMatchesOutcome",
            $"{id} {Describe(commits)} at {by}; its client was told that it {Describe(told)}"
        );
    }

    /// <summary>Checks an outcome that is reported to a client.</summary>
    public void Answered(TransactionId id, bool commits)
    {
        var t = Of(id);
        bool durable = !commits || t.IsDecided || !t.Votes.ContainsValue(ResourceReply.Yes);
        Invariant.That(durable, "AnswerDurable", $"a client was told that {id} committed before that was durable");
        foreach (var (by, outcome) in t.Outcomes)
            Invariant.That(
                outcome == commits,
                "AnswerMatchesOutcome",
                $"{id} {Describe(outcome)} at {by}; its client is told that it {Describe(commits)}"
            );
        t.Answered = commits;
    }

    /// <summary>Adds the history that affects later checks to a fingerprint.</summary>
    public void AddTo(ref Fingerprint print)
    {
        foreach (var (id, t) in _known)
        {
            id.AddTo(ref print);
            print.Add(t.Participants.Length);
            print.Add(t.IsDecided);
            print.Add(
                t.Answered is null ? 0UL
                : t.Answered.Value ? 1UL
                : 2UL
            );
            foreach (var (by, vote) in t.Votes)
                print.Add((ulong)by.Value << 8 | (ulong)vote);
            foreach (var by in t.Prepared)
                print.Add((ulong)by.Value << 16);
            foreach (var by in t.Committed)
                print.Add((ulong)by.Value << 24);
            foreach (var (by, commits) in t.Outcomes)
                print.Add((ulong)by.Value << 32 | (commits ? 1UL : 2UL));
        }
    }

    protected static void AllVoted(TransactionHistory t, TransactionId id)
    {
        foreach (var p in t.Participants)
        {
            bool willing = t.Votes.TryGetValue(p, out var vote) && vote is ResourceReply.Yes or ResourceReply.ReadOnly;
            Invariant.That(willing, "CommitNeedsAll", $"{id} commits although {p} did not vote for it"); // AC3
        }
    }

    protected TransactionHistory Of(TransactionId id)
    {
        if (!_known.TryGetValue(id, out var t))
            _known.Add(id, t = new TransactionHistory());
        return t;
    }

    protected AtomicCommitInvariants CopyTo(AtomicCommitInvariants copy)
    {
        foreach (var (id, t) in _known)
            copy._known.Add(id, t.Copy());
        return copy;
    }

    private static string Describe(bool commits) => commits ? "committed" : "aborted";
}
