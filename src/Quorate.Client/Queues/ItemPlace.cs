using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A taker's place in a work queue, and the item that it got.</summary>
internal sealed class ItemPlace(PartitionClient client, DataRows rows, TakeTerms terms)
    : HeldPlace(client, rows.Kind, rows.Name)
{
    private volatile bool _hasFailed;

    public long Id { get; private set; }
    public int Attempt { get; private set; }

    /// <summary>Null while it has to be asked for, because it is large.</summary>
    public ByteWriter? Value { get; set; }

    /// <summary>It was completed, or given back.</summary>
    public bool IsDone { get; set; }

    /// <summary>A completion was sent, and nobody heard what became of it.</summary>
    public bool MayBeCompleted { get; set; }

    /// <summary>
    /// How long members leave an item: longer than its worker believes to have it, so that hearing of it may take a while.
    /// </summary>
    public static long LifeOf(TimeSpan maxDuration) =>
        maxDuration == Timeout.InfiniteTimeSpan ? 0 : (long)(maxDuration.TotalMilliseconds * 1.125) + 1000;

    /// <summary>The work on it failed, if it was not completed.</summary>
    public Task Fail()
    {
        _hasFailed = true;
        return GiveBack();
    }

    public void FailForgotten()
    {
        _hasFailed = true;
        GiveBackForgotten();
    }

    protected internal override void WriteJoining(ByteWriter into, string client)
    {
        rows.WriteFence(into);
        terms.Write(into);
    }

    protected internal override void WriteLeaving(ByteWriter into, long number)
    {
        into.Int64(number);
        into.Bool(_hasFailed);
    }

    protected internal override void ReadEntry(long token, ref ByteReader rest)
    {
        var taken = TakenItem.ReadBehind(token, ref rest);
        (Id, Attempt) = (taken.Id, taken.Attempt);
        if (!taken.HasValue) return;
        Value = new ByteWriter(taken.Value.Length);
        Value.Bytes(taken.Value);
    }
}
