using Quorate.Primitives;

namespace Quorate.Simulation.Typed.ReadWrite;

/// <summary>
/// Checks a read-write lock as its holders see it by their own clocks; a separate model checks the replicated wait queue. LockExclusion: a
/// writer excludes all others, and a reader (including a downgraded writer) excludes writers. FencingGrows: a writer's token exceeds those
/// of all earlier holders. AnswersFit: a client receives the token and mode of its waiter.
/// </summary>
internal sealed class SharedLockChecker
{
    private readonly List<Holding> _holdings = [];
    private readonly SharedWaitQueueModel _waitQueue;
    private long _highestTold;

    public SharedLockChecker(LockStats stats)
    {
        Stats = stats;
        _waitQueue = new SharedWaitQueueModel(Admit);
    }

    private LockStats Stats { get; }

    public void Applied(in RowChange change) => _waitQueue.Applied(change);

    public void Granted(Holding holding)
    {
        Admit(holding.Entry, holding.IsShared);
        if (holding.Token <= _highestTold && !holding.IsShared)
            throw new BreachException("FencingGrows", $"{holding} got a write lock, but token 0x{_highestTold:x} was issued earlier");
        _highestTold = Math.Max(_highestTold, holding.Token);
        ThrowIfOtherwise(holding);
        _holdings.Add(holding);
        if (holding.IsShared)
            Stats.Reads++;
        else
            Stats.Writes++;
    }

    /// <summary>Records a requested downgrade. No writer may be granted until the reader releases the lock or loses its session.</summary>
    public void Became(Holding writer, Holding reader)
    {
        if (writer.Token != reader.Token)
            throw new BreachException("FencingGrows", $"{writer} became {reader}");
        _holdings.Remove(writer);
        _holdings.Add(reader);
    }

    /// <summary>Checks an acknowledged downgrade.</summary>
    public void OnShared(Holding reader)
    {
        ThrowIfOtherwise(reader);
        Stats.Downgrades++;
    }

    public void Over(Holding holding) => _holdings.Remove(holding);

    /// <summary>Checks that the wait queue is empty after all sessions have ended.</summary>
    public void CheckEmpty() => _waitQueue.CheckEmpty();

    private void ThrowIfOtherwise(Holding told)
    {
        if (_waitQueue.Find(told.Entry) is { } entry && (entry.Token != told.Token || entry.IsShared != told.IsShared))
            throw new BreachException(
                "AnswersFit",
                $"{told} was granted a {(told.IsShared ? "read" : "write")} lock, but its waiter is {entry}"
            );
    }

    private void Admit(SimWaiterId entry, bool isShared)
    {
        _holdings.RemoveAll(static h => !h.IsHeld());
        foreach (var other in _holdings)
            if (other.Entry != entry && !(isShared && other.IsShared))
            {
                throw new BreachException(
                    "LockExclusion",
                    $"{entry} may {(isShared ? "read" : "write")}, and {other} still "
                        + $"{(other.IsShared ? "reads" : "writes")} by its own clock"
                );
            }
    }
}
