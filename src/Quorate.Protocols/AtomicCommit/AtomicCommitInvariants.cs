namespace Quorate.Protocols.AtomicCommit;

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

        /// <summary>Whose Yes is durable, and whose commit.</summary>
        public SortedSet<ReplicaId> Prepared { get; private init; } = [];
        public SortedSet<ReplicaId> Committed { get; private init; } = [];

        /// <summary>Somebody holds on a disk that it commits, in a way that no crash takes back.</summary>
        public bool IsDecided { get; set; }
        public SortedDictionary<ReplicaId, bool> Outcomes { get; private init; } = [];
        public bool? Answered { get; set; }

        public TransactionHistory Copy() => new()
        {
            Participants = Participants, Votes = new(Votes), Prepared = new(Prepared), Committed = new(Committed), IsDecided = IsDecided,
            Outcomes = new(Outcomes), Answered = Answered,
        };
    }

    /// <summary>A member's record became durable.</summary>
    public abstract void Recorded(ReplicaId by, in Payload record);

    /// <summary>A message leaves its member: nothing but what is durable may be behind it.</summary>
    public abstract void OnSend(ReplicaId from, ProtocolMessage message);

    public abstract AtomicCommitInvariants Copy();

    /// <summary>A client asks for its commit.</summary>
    public void OnRequested(CommitRequest request) => Of(request.Id).Participants = request.Participants;

    /// <summary>A resource has said how it votes; its first word counts.</summary>
    public void Voted(ReplicaId by, TransactionId id, ResourceReply vote) => Of(id).Votes.TryAdd(by, vote);

    /// <summary>A resource has done what was decided: AC1 (all the same), AC2 (never otherwise), AC3 (Commit needs all).</summary>
    public void Ended(ReplicaId by, TransactionId id, bool commits)
    {
        var t = Of(id);
        bool same = !t.Outcomes.TryGetValue(by, out bool before) || before == commits;
        Invariant.That(same, "Stability", $"{by} ended {id} twice, and differently");
        t.Outcomes[by] = commits;
        foreach (var (other, outcome) in t.Outcomes)
            Invariant.That(outcome == commits, "Agreement", $"{id} {Describe(commits)} at {by} and {Describe(outcome)} at {other}");
        if (commits) AllVoted(t, id);
        bool told = t.Answered ?? commits;
        Invariant.That(told == commits, "AnswerMatchesOutcome",
            $"{id} {Describe(commits)} at {by}; its client was told that it {Describe(told)}");
    }

    /// <summary>A client is told the outcome.</summary>
    public void Answered(TransactionId id, bool commits)
    {
        var t = Of(id);
        bool durable = !commits || t.IsDecided || !t.Votes.ContainsValue(ResourceReply.Yes);
        Invariant.That(durable, "AnswerDurable", $"a client hears that {id} commits, and a crash would take it back");
        foreach (var (by, outcome) in t.Outcomes)
            Invariant.That(outcome == commits, "AnswerMatchesOutcome",
                $"{id} {Describe(outcome)} at {by}; its client is told that it {Describe(commits)}");
        t.Answered = commits;
    }

    /// <summary>Whatever of it can still break a promise.</summary>
    public void AddTo(ref Fingerprint print)
    {
        foreach (var (id, t) in _known)
        {
            id.AddTo(ref print);
            print.Add(t.Participants.Length);
            print.Add(t.IsDecided);
            print.Add(t.Answered is null ? 0UL : t.Answered.Value ? 1UL : 2UL);
            foreach (var (by, vote) in t.Votes) print.Add((ulong)by.Value << 8 | (ulong)vote);
            foreach (var by in t.Prepared) print.Add((ulong)by.Value << 16);
            foreach (var by in t.Committed) print.Add((ulong)by.Value << 24);
            foreach (var (by, commits) in t.Outcomes) print.Add((ulong)by.Value << 32 | (commits ? 1UL : 2UL));
        }
    }

    protected static void AllVoted(TransactionHistory t, TransactionId id)
    {
        foreach (var p in t.Participants)
        {
            bool willing = t.Votes.TryGetValue(p, out var vote) && vote is ResourceReply.Yes or ResourceReply.ReadOnly;
            Invariant.That(willing, "CommitNeedsAll", $"{id} commits, and {p} never said that it can"); // AC3
        }
    }

    protected TransactionHistory Of(TransactionId id)
    {
        if (!_known.TryGetValue(id, out var t)) _known.Add(id, t = new TransactionHistory());
        return t;
    }

    protected void CopyFrom(AtomicCommitInvariants other)
    {
        foreach (var (id, t) in other._known) _known.Add(id, t.Copy());
    }

    private static string Describe(bool commits) => commits ? "committed" : "aborted";
}
