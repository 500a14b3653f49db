using System.Buffers.Binary;

namespace Quorate.Jobs;

/// <summary>
/// Counts the attempts of one item that have started. The queue's own count also includes each time that it gave the item to a worker that
/// never started it.
/// </summary>
/// <remarks>
/// Release 0.4.0 stores only the mark, and treats a value that is shorter than a mark as none. It replaces the record whenever it starts a
/// one-off job, so the queue's count applies to an item without a record.
/// </remarks>
internal sealed record AttemptRecord
{
    public const int MarkBytes = 32;

    private const int CountBytes = 9;

    public static AttemptRecord Unstarted { get; } = new();

    /// <summary>Gets the unique mark of the attempt that may be running. It is empty between attempts.</summary>
    public byte[] Mark { get; init; } = [];

    public int Started { get; init; }

    /// <summary>Gets the queue's count at the latest start.</summary>
    public int Delivery { get; init; }

    /// <summary>Gets whether the latest attempt has no outcome, because it is running or has crashed.</summary>
    public bool IsOpen { get; init; }

    public bool IsLast { get; init; }

    /// <summary>Gets whether the attempt before the latest one has crashed.</summary>
    public bool FollowsCrash { get; init; }

    /// <summary>Gets whether a crash of the last attempt is attributed to this job, usually because no other has run beside it.</summary>
    public bool IsBlamed { get; init; }

    /// <summary>Gets whether the item belongs among the dead letters once its latest attempt has ended.</summary>
    public bool IsExhausted => IsLast && (!IsOpen || IsBlamed);

    /// <summary>Returns null if the value is missing, or is a mark of release 0.4.0.</summary>
    public static AttemptRecord? TryRead(byte[]? value) =>
        value is { Length: CountBytes or MarkBytes + CountBytes } and [.., var flags]
            ? new()
            {
                Mark = value[..^CountBytes],
                Started = BinaryPrimitives.ReadInt32LittleEndian(value.AsSpan(^CountBytes)),
                Delivery = BinaryPrimitives.ReadInt32LittleEndian(value.AsSpan(^(CountBytes - sizeof(int)))),
                IsOpen = (flags & 1) != 0,
                IsLast = (flags & 2) != 0,
                IsBlamed = (flags & 4) != 0,
                FollowsCrash = (flags & 8) != 0,
            }
            : null;

    /// <summary>Returns the attempts that precede a delivery, or null if the item may have no further one.</summary>
    /// <param name="stored">The stored record.</param>
    /// <param name="delivery">The queue's count, which starts again when an operator retries a dead letter.</param>
    public static AttemptRecord? Before(byte[]? stored, int delivery) =>
        TryRead(stored) switch
        {
            null => new() { Started = delivery - 1, IsOpen = stored is not null },
            { IsExhausted: false } record => new()
            {
                Started = record.Started,
                IsOpen = record.IsOpen,
                FollowsCrash = record.FollowsCrash,
            },
            var record => delivery > record.Delivery ? null : new() { IsOpen = record.IsOpen, FollowsCrash = record.FollowsCrash },
        };

    public byte[] ToBytes()
    {
        byte[] bytes = [.. Mark, .. new byte[CountBytes]];
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(^CountBytes), Started);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(^(CountBytes - sizeof(int))), Delivery);
        bytes[^1] = (byte)((IsOpen ? 1 : 0) | (IsLast ? 2 : 0) | (IsBlamed ? 4 : 0) | (FollowsCrash ? 8 : 0));
        return bytes;
    }
}

/// <summary>The place of an <see cref="AttemptRecord"/>.</summary>
internal readonly record struct AttemptEntry(QuorateMap<string, byte[]> Map, string Key, TimeSpan? TimeToLive = null)
{
    public void Set(QuorateTransaction transaction, AttemptRecord record)
    {
        if (TimeToLive is { } time)
            transaction.Set(Map, Key, record.ToBytes(), time);
        else
            transaction.Set(Map, Key, record.ToBytes());
    }
}
