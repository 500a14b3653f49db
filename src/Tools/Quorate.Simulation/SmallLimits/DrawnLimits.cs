using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;

namespace Quorate.Simulation.SmallLimits;

/// <summary>The limits that a seed can draw.</summary>
[Flags]
internal enum LimitKinds
{
    None = 0,
    RowBudget = 1,
    PageBytes = 2,
    OutcomeMillis = 4,
    AbortsPerSession = 8,
    FinishBytes = 16,
    EntryBytes = 32,
    StreamFrameBytes = 64,
    ReportFrameTouches = 128,
    Memory = 256,
}

/// <summary>Small limits for one simulation, so that ordinary seeds reach what takes hours in production.</summary>
internal sealed class DrawnLimits
{
    private const int MaxMembers = 7,
        Kibibyte = 1024;
    private readonly long[] _budgets = new long[MaxMembers];

    private DrawnLimits(WorldKind world, ulong seed)
    {
        var prng = new Prng(seed ^ 0x11_3175); // its own generator, so that no other choice of the seed depends on these
        Space = new RowStoreLimits
        {
            RowBudget = (int)prng.Between(400, 2_000),
            OutcomeMillis = prng.Between(200, 2_000),
            AbortsPerSession = (int)prng.Between(1, 4),
            FinishBytes = (int)prng.Between(1, 200),
            PageBytes = 32 << (int)prng.Below(5),
            HistoryBytes = 256 << (int)(seed / 7 % 4),
            HistorySegmentBytes = 128,
            InterestMillis = seed % 2 == 0 ? 3_500 : RowStoreLimits.Default.InterestMillis,
        };
        Frames = new SessionOptions { StreamFrameBytes = 64 << (int)prng.Below(5), KeepAlivesPerFrame = 1 + (int)prng.Below(2) };

        // The data of all other clients must fit, and the partitions of groups have many more of them.
        long min = (world is WorldKind.Groups or WorldKind.Keys ? 1024 : 256) * Kibibyte;
        for (int i = 0; i < _budgets.Length; i++)
            _budgets[i] = prng.Between(min, min * 3 / 2);
    }

    public RowStoreLimits Space { get; }

    /// <summary>Gets session options with small frame sizes.</summary>
    public SessionOptions Frames { get; }

    public long LargestBudget => _budgets.Max();

    /// <summary>Gets the limits that have refused or split something.</summary>
    public LimitKinds Reached { get; private set; }

    /// <summary>Draws the limits of every seventh seed. Returns <see langword="null"/> for the others.</summary>
    public static DrawnLimits? Of(WorldKind world, ulong seed) => seed % 7 == 0 ? new DrawnLimits(world, seed) : null;

    /// <summary>
    /// Gets the budget of a member's turns, in any seed. Each step uses up the smallest one. The members differ, because nothing that is
    /// replicated may depend on it.
    /// </summary>
    public static long TurnWorkOf(ulong seed, int member) => 256L << (4 * (int)((seed + (ulong)member) % 4));

    /// <summary>Gets the budgets of a member. Each member has a different one.</summary>
    public MemoryLimits MemoryOf(int member) => MemoryLimits.Unlimited with { Data = _budgets[member - 1] };

    public void Reach(LimitKinds limit) => Reached |= limit;
}
