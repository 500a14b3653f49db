using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Adapters;

/// <summary>Lists the protocols that both builds contain (docs/internals/design/lessons.md §4).</summary>
internal static class CoreProtocols
{
    private const string DecidedOnce = DecidedLog.Invariant;

    public static IReadOnlyList<ProtocolKind> All { get; } =
    [
        new(
            "raft",
            static (c, h) => new RaftAdapter(c, h).AddParticipants(),
            DecidedOnce,
            "ElectionSafety",
            "LogMatching",
            "LeaderCompleteness"
        )
        {
            Variants = ["plain", "lettered"],
            OffersClient = true,
            Bugs = ["VoteForgottenAtRestart", "LogNotComparedInVotes", "CommitOlderTermByCounting"],
        },
        new("paxos", static (c, h) => new PaxosAdapter(c, h, h.Members).AddParticipants(), DecidedOnce, "ChosenStable", "PromiseDurable")
        {
            Variants = ["backoff", "no-backoff"],
            Bugs = ["PaxosPromiseUngated"],
        },
        new(
            "proposers",
            static (c, h) => new SeparateProposersAdapter(c, h).AddParticipants(),
            DecidedOnce,
            "ChosenStable",
            "PromiseDurable"
        )
        {
            MinMembers = SeparateProposersAdapter.Acceptors,
            MaxMembers = SeparateProposersAdapter.Acceptors,
            Variants = ["backoff", "no-backoff"],
        },
        new("multi-paxos", static (c, h) => new MultiPaxosAdapter(c, h).AddParticipants(), DecidedOnce, "ChosenStable", "PromiseDurable")
        {
            Bugs = ["SlotsValueByCount"],
        },
        new("zab", static (c, h) => new ZabAdapter(c, h).AddParticipants(), DecidedOnce, "Z-LEADER-ONE", "Z-ELECT-BEST")
        {
            Variants = ["fast", "leader", "auth", "scripted", "observers"],
            OffersClient = true,
            Bugs = ["ZabLeadsFromBehind"],
        },
        new("pbft", static (c, h) => new PbftAdapter(c, h).AddParticipants(), DecidedOnce, "OnePrePreparePerViewAndSlot", "PreparedUnique")
        {
            MinMembers = 4,
            DefaultMembers = 4,
            Bugs = ["PbftTakesSecondOrder", "PbftQuorumTwoFPlusOne"],
        },
        new("totem", static (c, h) => new TotemAdapter(c, h).AddParticipants(), DecidedOnce, "DecidedIsDurableAtMajority")
        {
            MaxMembers = 6, // seven members send more Joins than may be in flight
        },
        new("primary-backup", static (c, h) => new BackupAdapter(c, h).AddParticipants(), DecidedOnce, "OnePrimaryPerTerm")
        {
            Variants = ["sync", "async"],
        },
        new("2pc", static (c, h) => new CommitAdapter(c, h, hasThreePhases: false).AddParticipants(), "Agreement", "CommitNeedsAll")
        {
            OffersClient = true,
            Bugs = ["CommitDoubtIsAbort"],
        },
        new("3pc", static (c, h) => new CommitAdapter(c, h, hasThreePhases: true).AddParticipants(), "Agreement", "CommitNeedsAll"),
    ];

    /// <summary>Returns <see cref="Replayer.ReplayToJson"/> for these protocols. This is the entry point of the planted build.</summary>
    public static Func<string, int, string> CreateReplayer() => new Replayer(All).ReplayToJson;
}
