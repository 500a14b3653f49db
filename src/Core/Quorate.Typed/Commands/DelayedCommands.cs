using Quorate.Primitives.Maps;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Holds the commands of one connection that wait for a <see cref="FamilyLookup"/>, and those behind them, so that all keep their order
/// (keys.md §8). Reads and pings do not wait.
/// </summary>
internal sealed class DelayedCommands(TypedConnection client)
{
    private const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>The memory of a delayed command, without its request.</summary>
    private const int EntryBytes = 512;

    private readonly Queue<Entry> _entries = new();

    private sealed record Entry(byte[] Request, List<FamilyLookup> Lookups);

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>Keeps an encoded command. Returns false if there is no memory for it.</summary>
    public bool TryAdd(ReadOnlySpan<byte> request, List<FamilyLookup> lookups)
    {
        int bytes = EntryBytes + request.Length;
        if (client.Charges.DelayedBytes > MaxBytes || !client.Charges.ChargeWaiting(bytes))
            return false;
        client.Charges.DelayedBytes += bytes;
        _entries.Enqueue(new(request.ToArray(), lookups));
        foreach (var lookup in lookups)
            if (!lookup.IsSettled)
                lookup.WhenSettled(client.RequestTurn);
        client.RequestTurn(); // the lookups may all be settled
        return true;
    }

    /// <summary>Moves the first command into a buffer if its lookups are settled and the turn allows more work.</summary>
    /// <param name="mismatch">The refusal of a command whose keys are of the wrong family.</param>
    public bool TryTake(ByteWriter request, out Refusal? mismatch)
    {
        mismatch = null;
        if (!_entries.TryPeek(out var first) || !first.Lookups.TrueForAll(static l => l.IsSettled) || !client.MayWriteUrgentFrames())
            return false;
        _entries.Dequeue();
        client.CountRequest();
        client.Charges.DelayedBytes -= EntryBytes + first.Request.Length;
        client.Charges.ChargeWaiting();
        request.Clear();
        request.Bytes(first.Request);
        if (first.Lookups.Find(static l => !l.HasPassed) is { } failed)
            mismatch = new(AnswerCode.Invalid, KeyFamilies.Mismatch(failed.Conflict, failed.Question.Family));
        return true;
    }
}
