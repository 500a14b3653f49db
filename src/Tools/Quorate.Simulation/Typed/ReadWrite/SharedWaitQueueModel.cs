using Quorate.Primitives;
using Quorate.Primitives.Locks;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.ReadWrite;

/// <summary>The last known state of a waiter. Its token is 0 until it is granted.</summary>
internal readonly record struct SharedEntry(long Token, bool IsShared);

/// <summary>
/// Models the wait queue of a read-write lock as a list and checks it after each transaction (primitives.md §3). OneHolder: there is one
/// writer or any number of readers. InTurn: waiters are granted in order and as soon as possible, so a downgrade admits readers in the same
/// transaction. FencingGrows: a token is the version of its grant and does not change on a downgrade.
/// </summary>
internal sealed class SharedWaitQueueModel(Action<SimWaiterId, bool> letIn)
{
    // Ordered by arrival version. A waiter whose session ended keeps its position until the queue has processed that end.
    private readonly SortedDictionary<long, SimWaiterId> _places = [];
    private readonly SortedDictionary<SimWaiterId, SharedEntry> _known = [];
    private readonly HashSet<SimWaiterId> _gone = [];
    private long _version;

    /// <summary>Returns the last known state of a waiter, or null if it was never seen.</summary>
    public SharedEntry? Find(SimWaiterId entry) => _known.TryGetValue(entry, out var found) ? found : null;

    /// <summary>Applies a change, unless another member has already reported it.</summary>
    public void Applied(in RowChange change)
    {
        if (change.Version < _version)
            return;
        if (change.Version > _version)
            Check();
        _version = change.Version;
        if (change.Key.Length == WaitQueueKeys.PositionBytes)
        {
            long came = WaitQueueKeys.PositionOf(change.Key);
            if (change.Exists)
                _places[came] = NameOf(change.Value);
            else
                _places.Remove(came);
        }
        if (change.Key.Length != WaitQueueKeys.EntryBytes)
            return;
        var name = NameOf(change.Key);
        if (change.Exists)
            Change(name, change);
        else
            _gone.Add(name);
    }

    /// <summary>Checks that the queue is empty after all sessions have ended.</summary>
    public void CheckEmpty()
    {
        Check();
        foreach (var name in _places.Values)
            throw new BreachException("SessionsEnd", $"{name} still waits for the read-write lock after all sessions have ended");
    }

    private void Change(SimWaiterId name, in RowChange change)
    {
        var r = new ByteReader(change.Value);
        var row = WaiterEntry.Read(ref r);
        var entry = new SharedEntry(row.Token, row.Shared);
        var before = _known.GetValueOrDefault(name, entry with { Token = 0 });
        if (before.Token != 0 && entry.Token != before.Token)
            throw new BreachException("FencingGrows", $"the token of {name} was 0x{before.Token:x} and is 0x{entry.Token:x}");
        if (before.IsShared && !entry.IsShared)
            throw new BreachException("OneHolder", $"{name} read, and now it writes");
        _known[name] = entry;
        if (before.Token != 0 || entry.Token == 0)
            return;
        if (entry.Token != change.Version)
            throw new BreachException("FencingGrows", $"{name} was granted at 0x{change.Version:x} with token 0x{entry.Token:x}");
        letIn(name, entry.IsShared);
    }

    /// <summary>Checks the queue at the end of a transaction.</summary>
    private void Check()
    {
        SimWaiterId? writer = null,
            reader = null,
            next = null;
        foreach (var name in _places.Values)
        {
            var entry = _known[name];
            if (entry.Token == 0)
                next ??= name;
            else if (next is not null)
                throw new BreachException("InTurn", $"{name} was granted before {next}, which is ahead of it in the queue");
            else if (writer is not null || (reader is not null && !entry.IsShared))
                throw new BreachException(
                    "OneHolder",
                    $"at 0x{_version:x}, {writer ?? reader} and {name} both hold the lock, and one is a writer"
                );
            else if (entry.IsShared)
                reader = name;
            else
                writer = name;
        }
        if (next is not { } first || _gone.Contains(first))
            return; // the queue advances when it processes the session's end
        if (writer is null && (reader is null || _known[first].IsShared))
            throw new BreachException("InTurn", $"at 0x{_version:x}, {first} is next and could be granted, but still waits");
    }

    private static SimWaiterId NameOf(ReadOnlySpan<byte> key)
    {
        var (session, number) = WaitQueueKeys.NameOf(key);
        return new SimWaiterId(session, number);
    }
}
