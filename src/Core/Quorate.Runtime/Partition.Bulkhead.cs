using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>The header or a chunk of an incoming snapshot.</summary>
internal readonly ref struct BodyPart(Sender from, ReadOnlySpan<byte> bytes)
{
    public Sender From { get; } = from;
    public ReadOnlySpan<byte> Bytes { get; } = bytes;
    public Instant Now { get; init; }

    /// <summary>Gets the total length of the snapshot.</summary>
    public long Length { get; init; }
}

/// <summary>A frame from another member that is addressed to one partition.</summary>
/// <param name="kind">The kind that the frame would have in the root.</param>
/// <param name="body">The bytes after the partition number.</param>
internal readonly ref struct PeerFrame(Instant now, Sender from, FrameKind kind, ReadOnlySpan<byte> body)
{
    public Instant Now { get; } = now;
    public Sender From { get; } = from;
    public FrameKind Kind { get; } = kind;
    public ReadOnlySpan<byte> Body { get; } = body;
}

/// <summary>Runs calls into the partition inside its bulkhead.</summary>
internal sealed partial class Partition
{
    /// <summary>Gets the bulkhead, or <see langword="null"/> for the root, whose failures stop the member.</summary>
    public Bulkhead? Bulkhead { get; init; }

    /// <summary>Gets the failure that closed the partition, or <see langword="null"/>.</summary>
    public string? Failure => Bulkhead?.Failure;

    /// <summary>Runs a function inside the bulkhead. Returns <paramref name="otherwise"/> if the partition has failed.</summary>
    public TResult Guarded<T, TResult>(T with, Func<Partition, T, TResult> act, TResult otherwise)
        where T : allows ref struct
    {
        if (Failure is not null)
            return otherwise;
        Bulkhead?.Signal.Raise();
        try
        {
            return act(this, with);
        }
        catch (Exception broken) when (Bulkhead?.TryContain(broken) == true)
        {
            return otherwise; // the group host closes the partition
        }
    }

    /// <summary>Runs an action inside the bulkhead, unless the partition has failed.</summary>
    public void Guarded<T>(T with, Action<Partition, T> act) =>
        Guarded(
            (With: with, Act: act),
            static (partition, call) =>
            {
                call.Act(partition, call.With);
                return true;
            },
            false
        );

    public bool OnBulkBegin(BodyPart header)
    {
        if (History?.AcceptsSnapshot(header.From.Id) != false)
            Host?.OnBulkBegin(header.Now, linked.Named(header.From), header.Bytes, header.Length);
        return true;
    }

    public bool OnBulkBytes(BodyPart body)
    {
        Host?.OnBulkBytes(body.From, body.Bytes);
        return true;
    }
}
