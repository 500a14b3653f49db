using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A signal or a reset of the countdown.</summary>
internal sealed class SimCountdownOperation
{
    /// <summary>The new count, or null for a signal, which decrements the count.</summary>
    public long? Reset { get; init; }

    /// <summary>Whether the request had no effect and never will.</summary>
    public bool IsNever { get; set; }

    /// <summary>The remaining count in the answer, or null if there was no answer.</summary>
    public long? Left { get; set; }

    /// <summary>Whether the answer identified the exact version of its change.</summary>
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

    /// <summary>The changes that are not yet attributed to a request, by version.</summary>
    private readonly SortedDictionary<long, (long Before, long After)> _unexplained = [];

    public void Asked(SimCountdownOperation asked) => _asked.Add(asked);

    public void Applied(in RowChange change)
    {
        if (change.Version <= _states[^1].Version)
            return;
        long left = CountdownRow.Read(change.Value).Left;
        _unexplained.Add(change.Version, (_states[^1].Left, left));
        _states.Add((change.Version, left));
    }

    /// <summary>
    /// Checks an answer with the remaining count. A negative version means that the request took effect at or before its absolute value.
    /// </summary>
    public void Told(SimCountdownOperation asked, long left, long version)
    {
        asked.Left = left;
        if (asked.Reset is { } count && count != left)
            throw new BreachException("AnswersFit", $"{asked} left {left}");
        if (version <= 0)
            return;
        asked.IsFound = true;
        bool isLate = asked.Reset is null && left == 0 && LeftAt(version) == 0; // zero stays zero
        if (!_unexplained.Remove(version, out var change))
        {
            if (!isLate)
                throw new BreachException("ExactlyOnce", $"{asked} left {left} at 0x{version:x}, and changed nothing");
        }
        else if (change.After != left || (asked.Reset is null && change.Before != left + 1))
            throw new BreachException("ExactlyOnce", $"{asked} left {left} at 0x{version:x}, and {change.Before} became {change.After}");
    }

    /// <summary>
    /// Checks a waiter that has seen the versions from <paramref name="begun"/> to <paramref name="heard"/>. <paramref name="goesOn"/> is
    /// whether it was released.
    /// </summary>
    public void Heard(long begun, long heard, bool goesOn)
    {
        bool wasZero = false;
        for (int i = 0; i < _states.Count && _states[i].Version <= heard; i++)
            wasZero |= _states[i].Left == 0 && (i + 1 == _states.Count || _states[i + 1].Version > begun);
        if (wasZero == goesOn)
            return;
        throw new BreachException(
            "WaitersHearZero",
            $"a client waited from 0x{begun:x} to 0x{heard:x} for a countdown that was "
                + (goesOn ? "never zero, but was released" : "zero meanwhile, but was not released")
        );
    }

    /// <summary>Checks that the requests without a known version explain the remaining changes.</summary>
    public void Check()
    {
        var open = _asked.FindAll(static a => !a.IsFound && !a.IsNever);
        int must = open.Count(static a => a.Left is not null && (a.Reset is not null || a.Left > 0));
        if (_unexplained.Count < must || _unexplained.Count > open.Count)
        {
            throw new BreachException(
                "ExactlyOnce",
                $"the countdown changed {_unexplained.Count} times through requests with unknown "
                    + $"versions, but {open.Count} such requests were sent and {must} were answered"
            );
        }
        foreach (var jumps in _unexplained.Values.Where(static c => c.After != c.Before - 1).GroupBy(static c => c.After))
            if (jumps.Count() > open.Count(a => a.Reset == jumps.Key))
                throw new BreachException("ExactlyOnce", $"the countdown was reset to {jumps.Key} more often than requested");
    }

    private long LeftAt(long version) => _states.FindLast(s => s.Version <= version).Left;
}
