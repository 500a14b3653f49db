using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Atomic;

/// <summary>A commit protocol under test, by its <c>--protocol</c> name, and its fault model (<see cref="CommitPlan"/>).</summary>
internal sealed record CommitProtocol(string Name, bool FailStop, Func<IProtocolCore> Make, Func<IProtocolCore, bool> IsIdle)
{
    private static readonly TwoPhaseOptions s_two = new()
    {
        VoteMicros = 100_000,
        RepeatMicros = 20_000,
        Outcomes = 16,
        DeadRecords = 8,
    };
    private static readonly ThreePhaseOptions s_three = new()
    {
        AnswerMicros = 30_000,
        RepeatMicros = 20_000,
        DeadRecords = 8,
    };

    public IProtocolCodec Codec { get; } = new CommitCodec();

    /// <summary>
    /// Two-phase commit, three-phase commit in the fail-stop model, and three-phase commit with partitions, where it fails.
    /// </summary>
    public static IReadOnlyList<CommitProtocol> All { get; } =
    [
        new("2pc", false, () => new TwoPhaseCore(s_two), core => ((TwoPhaseCore)core).State is { Coordinated.Count: 0, Joined.Count: 0 }),
        new("3pc", true, () => new ThreePhaseCore(s_three), core => ((ThreePhaseCore)core).State.Sites.Count == 0),
        new("3pc-cut", false, () => new ThreePhaseCore(s_three), core => ((ThreePhaseCore)core).State.Sites.Count == 0),
    ];

    public static CommitProtocol Of(string name) =>
        All.FirstOrDefault(p => p.Name == name) ?? throw new ArgumentException($"unknown atomic commit protocol '{name}'", nameof(name));

    public static string Describe(ProtocolMessage message) =>
        message switch
        {
            Prepare m => $"Prepare {m.Id}",
            Voted m => $"{m.Vote} to {m.Id}",
            Decision m => $"{(m.Commits ? "Commit" : "Abort")} {m.Id}",
            Acknowledged m => $"Acknowledged {m.Id}",
            Inquiry m => $"What of {m.Id}?",
            PreCommit m => $"PreCommit {m.Id}, attempt {m.Attempt}",
            PreAcknowledged m => $"PreAcknowledged {m.Id}, attempt {m.Attempt}",
            StateRequest m => $"State of {m.Id}? attempt {m.Attempt}",
            StateReport m => $"{m.State} in {m.Id}, attempt {m.Attempt}",
            AlsoRestarted m => $"Restarted, too, with {m.Id}",
            _ => message.GetType().Name,
        };
}
