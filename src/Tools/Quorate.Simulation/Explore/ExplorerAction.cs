namespace Quorate.Simulation.Explore;

/// <summary>The kinds of step. Those from <see cref="Propose"/> on are limited in number. Not all apply to every protocol.</summary>
internal enum StepKind : byte
{
    Deliver,
    Sync,
    Quiet,
    Store,
    Lie,
    Propose,
    Crash,
    Timeout,
    Beat,
    Double,
    Snapshot,
    Read,
    Change,
    Transfer,
    Reset,
}

/// <summary>One step: its kind, the member, and an argument, such as a message index or the number of surviving writes.</summary>
internal readonly record struct ExplorerAction(StepKind Kind, byte Member, short Of)
{
    public bool IsDelivery => Kind is StepKind.Deliver or StepKind.Double;
}

/// <summary>The remaining number of steps of each limited kind, packed into six bits each.</summary>
internal readonly record struct StepBudget(ulong Packed)
{
    public const int Max = 63;
    private const int Bits = 6;

    public int this[StepKind stepKind] => (int)(Packed >> Shift(stepKind)) & Max;

    public StepBudget With(StepKind stepKind, int number) => new(Packed | (ulong)number << Shift(stepKind));

    public StepBudget Without(StepKind stepKind) => stepKind < StepKind.Propose ? this : new(Packed - (1UL << Shift(stepKind)));

    public static StepBudget Of(ExploreBounds b) =>
        default(StepBudget)
            .With(StepKind.Propose, b.Proposals)
            .With(StepKind.Crash, b.Crashes)
            .With(StepKind.Timeout, b.Timeouts)
            .With(StepKind.Beat, b.Beats)
            .With(StepKind.Double, b.Doubles)
            .With(StepKind.Snapshot, b.Snapshots)
            .With(StepKind.Read, b.Reads)
            .With(StepKind.Change, b.Changes)
            .With(StepKind.Transfer, b.Transfers)
            .With(StepKind.Reset, b.Resets);

    private static int Shift(StepKind stepKind) => (stepKind - StepKind.Propose) * Bits;
}
