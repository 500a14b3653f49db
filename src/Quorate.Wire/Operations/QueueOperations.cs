namespace Quorate.Wire;

/// <summary>
/// Operations on work queues. A taker is named by its session and the number of its Take, as who stands in a line is, so that it can give
/// up before the answer came. An item is named by its id, and whoever works on it by the token with which it was given out.
/// All but Leave begin with a <see cref="FenceMark"/>.
/// </summary>
internal enum QueueOperation : byte
{
    /// <summary>
    /// <see cref="TakeTerms"/>. Answer: Done, Int64 token (0: it waits), Sized key of its row, to be watched; with a token also what
    /// <see cref="TakenItem"/> has behind it.
    /// </summary>
    Take = LineOperation.Join,

    /// <summary>
    /// Int64 number of the Take; Bool whether the work failed. If not, the item was never taken. Answer: Done, or NotHeld. From
    /// <see cref="RulesLevel.V2"/> on, Done for a Put is followed by a Bool: whether its item had been added.
    /// </summary>
    Leave = LineOperation.Leave,

    /// <summary>As <see cref="DataOperation.Mark"/>.</summary>
    Mark = DataOperation.Mark,

    /// <summary>Byte <see cref="QueuePart"/>; Int64 milliseconds until it can be taken; Sized value. Answer: Done, Int64 id.</summary>
    Add = 6,

    /// <summary>
    /// Int64 id; Int64 token. The item is done and gone. That counts also when the session under which it was taken is over, as long as
    /// nobody else got it. Answer: Done, or No: somebody else did, or it is gone.
    /// </summary>
    Complete = 7,

    /// <summary>
    /// Int64 id; Int64 token; Int64 milliseconds. It is tried again after so long. A dead letter goes back into its queue, as if it was
    /// new. Answer: Done, or No: it is not held under this token any more.
    /// </summary>
    Retry = 8,

    /// <summary>Int64 id; Int64 token. The time for which it may be held begins anew. Answer as for Retry.</summary>
    Extend = 9,

    /// <summary>
    /// Byte <see cref="QueuePart"/>. Removes items, whoever works on them. Answer: Done, Int64 how many; whoever wants all gone repeats it
    /// until that is 0.
    /// </summary>
    Clear = 10,

    /// <summary>
    /// Int32 capacity; Sized value. Adds an item that can be taken at once, or waits while the queue has so many. Answer: Done, Int64 token
    /// (0: it waits), Sized key of its row, to be watched: it begins with the token, as a taker's does. There is a row only if it waited.
    /// </summary>
    Put = 11,

    /// <summary>From here on operations are reads.</summary>
    FirstRead = 128,

    /// <summary>Byte <see cref="QueuePart"/>. Answer: Done, Int64 how many items are not completed.</summary>
    Count = FirstRead,

    /// <summary>Int64 id. Answer: Done, Sized value; or No: there is no such item.</summary>
    Get = 129,
}

/// <summary>Each part has items and takers of its own.</summary>
internal enum QueuePart : byte
{
    Items = 0,

    /// <summary>Items whose work failed too often. They can be taken as well.</summary>
    DeadLetters = 1,

    /// <summary>No items, but who waits to add one.</summary>
    Room = 2,
}

/// <summary>What holds while a taker works on an item. Members must know it, for the taker may be gone when it counts.</summary>
/// <param name="Part">From which it takes.</param>
/// <param name="LifeMillis">After so long the item is taken from it; 0: never.</param>
/// <param name="MaxAttempts">After so many it becomes a dead letter.</param>
/// <param name="RetryMillis">Until the second attempt; twice as long until each further one.</param>
internal readonly record struct TakeTerms(QueuePart Part, long LifeMillis, int MaxAttempts, long RetryMillis)
{
    public void Write(ByteWriter into)
    {
        into.Byte((byte)Part);
        into.Int64(LifeMillis);
        into.Int32(MaxAttempts);
        into.Int64(RetryMillis);
    }

    public static TakeTerms Read(scoped ref ByteReader r) => new((QueuePart)r.Byte(), r.Int64(), r.Int32(), r.Int64());
}

/// <summary>The value of a taker's row: what its client watches.</summary>
internal readonly ref struct TakenItem
{
    /// <summary>The version at which it got its item; 0 while it waits.</summary>
    public long Token { get; init; }

    public long Id { get; init; }

    /// <summary>1 at first.</summary>
    public int Attempt { get; init; }

    /// <summary>False: the value is large, and to be read by <see cref="QueueOperation.Get"/>.</summary>
    public bool HasValue { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }
    public TakeTerms Terms { get; init; }

    public void Write(ByteWriter into)
    {
        into.Int64(Token);
        into.Int64(Id);
        into.Int32(Attempt);
        into.Bool(HasValue);
        into.Sized(Value);
        Terms.Write(into);
    }

    public static TakenItem Read(scoped ref ByteReader r) => ReadBehind(r.Int64(), ref r);

    /// <summary>The same where the token was read already.</summary>
    public static TakenItem ReadBehind(long token, scoped ref ByteReader r) => new()
    {
        Token = token, Id = r.Int64(), Attempt = r.Int32(), HasValue = r.Bool(), Value = r.Sized(), Terms = TakeTerms.Read(ref r),
    };
}

/// <summary>Operations on barriers. Who arrives is named as who stands in a line is.</summary>
internal enum BarrierOperation : byte
{
    /// <summary>
    /// Int32 participants. Answer: Done, Int64 0, Sized key of its row, to be watched. The row's value is an Int64: 0 while it waits, then
    /// the number of the phase, which is the same for all that go on together and greater than any before.
    /// </summary>
    Arrive = LineOperation.Join,

    /// <summary>Int64 number of the Arrive. Who waits no longer is not counted. Answer: Done, or NotHeld.</summary>
    Leave = LineOperation.Leave,
}

/// <summary>Logs and topics have all that data has (<see cref="DataOperation"/>), and one more.</summary>
internal enum RecordOperation : byte
{
    /// <summary>
    /// After the mark: Sized value. Answer: Done, Int64 its position, from 1 on without holes. A log's records are rows: Byte 1 and the
    /// position, big-endian, with Int64 log time in milliseconds since 1970 and the value behind it; the row with the key 0 has the last
    /// position. A topic has one row, with an empty key: Int64 position, Int64 time, and the value behind it. Who follows it hears of each.
    /// </summary>
    Append = 6,
}
