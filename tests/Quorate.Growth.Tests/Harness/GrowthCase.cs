using System.Globalization;
using Quorate.Runtime;
using Quorate.Transport.Sockets;

namespace Quorate.Growth.Tests.Harness;

/// <summary>A scenario in which two sizes grow together with <see cref="Trial.N"/>.</summary>
/// <param name="Subject">The operation or the mass event.</param>
/// <param name="Sizes">The sizes that grow.</param>
internal sealed record GrowthCase(string Subject, string Sizes, Action<Trial> Run)
{
    private const double MaxGrowth = 1.5;

    /// <summary>A budget that small sizes exceed, so that work which does not wait for the meter shows.</summary>
    private const long SmallBudget = 200_000;

    /// <summary>The work of a step with a few rows, such as a small request, and what a turn does without waiting.</summary>
    private const long SmallStep = 100_000;

    /// <summary>The work that each further row or part may add to a step.</summary>
    private const long RowWork = 2_000;

    public string Name => Protocol == "raft" ? $"{Subject}: {Sizes}" : $"{Subject}: {Sizes}, under {Protocol}";

    /// <summary>Gets the operation that the case covers and must send while it is measured, or null for a mass event.</summary>
    public string? Operation { get; init; }

    public PrimitiveKind Kind { get; init; } = PrimitiveKind.Map;

    /// <summary>Gets the smaller of the two values of N.</summary>
    public int Size { get; init; } = 200;

    public int Members { get; init; } = 1;

    public string Protocol { get; init; } = "raft";

    public AgreementOptions Agreement { get; init; } = new();

    /// <summary>Gets the rows or parts of the largest single request or log entry at a size. They never include its fan-out.</summary>
    public Func<int, int> StepRows { get; init; } = static _ => 0;

    /// <summary>Gets whether N clients connect together. A member accepts up to 256 of them in one step.</summary>
    public bool Reconnects { get; init; }

    /// <summary>Gets whether the case reaches a documented limit at 4N, and runs with the product's budget and step.</summary>
    public bool IsAtLimit { get; init; }

    public long Budget => IsAtLimit ? Limits.TurnWork : SmallBudget;

    /// <summary>Creates the cases of an operation that several kinds of primitive share.</summary>
    public static IEnumerable<GrowthCase> Of(PrimitiveKind[] kinds, string operation, string sizes, Action<Trial> run, int rowsPerN = 0) =>
        kinds.Select(kind => Of(kind, operation, sizes, run, rowsPerN));

    /// <param name="rowsPerN">The <see cref="StepRows"/> as a multiple of N.</param>
    public static GrowthCase Of(PrimitiveKind kind, string operation, string sizes, Action<Trial> run, int rowsPerN = 0) =>
        Of($"{OperationTable.NameOf(kind)} {operation}", sizes, run, rowsPerN) with
        {
            Kind = kind,
        };

    public static GrowthCase Of(string operation, string sizes, Action<Trial> run, int rowsPerN = 0) =>
        new(operation, sizes, run) { Operation = operation, StepRows = n => rowsPerN * n };

    /// <summary>Runs the case at N and 4N.</summary>
    public Verdict Check()
    {
        var (small, large) = (Measure(Size), Measure(4 * Size));
        double growth = large.WorkPerItem / small.WorkPerItem;
        var longest = small.LongestTurn > TurnLimitAt(small.Size) && large.LongestTurn <= TurnLimitAt(large.Size) ? small : large;
        long limit = TurnLimitAt(longest.Size);
        string figures = string.Create(
            CultureInfo.InvariantCulture,
            $"{Name} | N {small.Size}, {large.Size} | per item {small.WorkPerItem:N0}, {large.WorkPerItem:N0} ({growth:F2} times) "
                + $"| turn {longest.LongestTurn:N0} of {limit:N0}"
        );
        return new(figures, Grows: growth > MaxGrowth, Stalls: longest.LongestTurn > limit, IsUnmetered: large.WorkPerItem < Work.Visit);
    }

    private long TurnLimitAt(int size) => Budget + (IsAtLimit ? Limits.StepWork : StepAt(size));

    private long StepAt(int size) =>
        SmallStep + Math.Max(RowWork * StepRows(size), Reconnects ? Work.Connection * Math.Min(size, SocketNetwork.AcceptsPerTurn) : 0);

    private Measurement Measure(int size)
    {
        var trial = new Trial(this, size);
        _ = (trial.Client, trial.ZooKeeper); // opening their sessions is not part of the measurement
        Run(trial);
        Assert.NotNull(trial.Result);
        return trial.Result;
    }
}

/// <summary>The outcome of a case.</summary>
/// <param name="Grows">Whether the work per item has grown by more than half.</param>
/// <param name="Stalls">Whether a turn has exceeded the budget by more than one step.</param>
/// <param name="IsUnmetered">Whether an item costs less than a visit, so that the meter cannot have counted its work.</param>
internal sealed record Verdict(string Figures, bool Grows, bool Stalls, bool IsUnmetered)
{
    public override string ToString() =>
        Figures + (Grows ? " | GROWS" : "") + (Stalls ? " | LONG TURN" : "") + (IsUnmetered ? " | UNMETERED" : "");
}
