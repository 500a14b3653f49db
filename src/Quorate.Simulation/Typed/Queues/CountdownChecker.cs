using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A signal or a reset of the countdown.</summary>
internal sealed class SimCountdownOperation
{
    /// <summary>Null: it counts down by one. Else so many are left from then on.</summary>
    public long? Reset { get; init; }

    /// <summary>It took no effect and never will.</summary>
    public bool IsNever { get; set; }

    /// <summary>How many were left, as its client was told; null: nobody was told.</summary>
    public long? Left { get; set; }

    /// <summary>The version that its client was told belongs to it alone.</summary>
    public bool IsFound { get; set; }

    public override string ToString() => Reset is { } count ? $"the reset to {count}" : "the signal";
}

/// <summary>
/// Checks a countdown. ExactlyOnce: each change comes from one signal or reset, and each acknowledged signal or reset made its change.
/// WaitersHearZero: a waiter is released if and only if the count was zero at some time since it began to wait.
/// </summary>
internal sealed class CountdownChecker
{
    private readonly List<(long Version, long Left)> _states = [(0, CountdownUser.Initial)];
    private readonly List<SimCountdownOperation> _asked = [];

    /// <summary>Changes whose request nobody was told yet: the number before, and after.</summary>
    private readonly SortedDictionary<long, (long Before, long After)> _unexplained = [];

    public void Asked(SimCountdownOperation asked) => _asked.Add(asked);

    public void Applied(in RowChange change)
    {
        if (change.Version <= _states[^1].Version) return;
        long left = CountdownRow.Read(change.Value).Left;
        _unexplained.Add(change.Version, (_states[^1].Left, left));
        _states.Add((change.Version, left));
    }

    /// <summary>Its client was told that so many are left.</summary>
    /// <param name="asked">The signal or the reset.</param>
    /// <param name="left">The answer.</param>
    /// <param name="version">At which it took effect; below 0: at or before the version without the sign.</param>
    public void Told(SimCountdownOperation asked, long left, long version)
    {
        asked.Left = left;
        if (asked.Reset is { } count && count != left) throw new BreachException("AnswersFit", $"{asked} left {left}");
        if (version <= 0) return;
        asked.IsFound = true;
        bool isLate = asked.Reset is null && left == 0 && LeftAt(version) == 0; // zero stays zero
        if (!_unexplained.Remove(version, out var change))
        {
            if (!isLate) throw new BreachException("ExactlyOnce", $"{asked} left {left} at 0x{version:x}, and changed nothing");
        }
        else if (change.After != left || (asked.Reset is null && change.Before != left + 1))
            throw new BreachException("ExactlyOnce", $"{asked} left {left} at 0x{version:x}, and {change.Before} became {change.After}");
    }

    /// <summary>Somebody who waits has heard all up to a version.</summary>
    /// <param name="begun">The first such version since it began to wait.</param>
    /// <param name="heard">The last one.</param>
    /// <param name="goesOn">It waits no longer.</param>
    public void Heard(long begun, long heard, bool goesOn)
    {
        bool wasZero = false;
        for (int i = 0; i < _states.Count && _states[i].Version <= heard; i++)
            wasZero |= _states[i].Left == 0 && (i + 1 == _states.Count || _states[i + 1].Version > begun);
        if (wasZero == goesOn) return;
        throw new BreachException("WaitersHearZero", $"somebody waited from 0x{begun:x} to 0x{heard:x} for a countdown that was " +
            (goesOn ? "never zero, and goes on" : "zero meanwhile, and still waits"));
    }

    /// <summary>What nobody could say of each request must explain the changes that are left.</summary>
    public void Check()
    {
        var open = _asked.FindAll(static a => !a.IsFound && !a.IsNever);
        int must = open.Count(static a => a.Left is not null && (a.Reset is not null || a.Left > 0));
        if (_unexplained.Count < must || _unexplained.Count > open.Count)
        {
            throw new BreachException("ExactlyOnce", $"the countdown changed {_unexplained.Count} times by requests whose version nobody " +
                $"knows; {must} of them were answered, and {open.Count} sent");
        }
        foreach (var jumps in _unexplained.Values.Where(static c => c.After != c.Before - 1).GroupBy(static c => c.After))
            if (jumps.Count() > open.Count(a => a.Reset == jumps.Key))
                throw new BreachException("ExactlyOnce", $"the countdown was set to {jumps.Key} more often than anybody asked for");
    }

    private long LeftAt(long version) => _states.FindLast(s => s.Version <= version).Left;
}
