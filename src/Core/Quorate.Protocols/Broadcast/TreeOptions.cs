namespace Quorate.Protocols.Broadcast;

/// <summary>Settings of the broadcast trees. See README.md for the rationale.</summary>
internal sealed record TreeOptions
{
    /// <summary>The maximum number of members that a source sends to directly.</summary>
    public int MaxDirect { get; init; } = 30;

    /// <summary>How long announcements are batched.</summary>
    public long AnnounceMicros { get; init; } = 20_000;

    /// <summary>The delay before announcing messages that a full link rejected.</summary>
    public long RetryMicros { get; init; } = 50_000;

    /// <summary>How long to wait for an announced message before requesting it.</summary>
    public long WaitMicros { get; init; } = 100_000;

    /// <summary>How long to wait for a requested message before asking the next peer. It doubles every four requests.</summary>
    public long GraftTimeoutMicros { get; init; } = 100_000;

    /// <summary>The number of requests after which a message is abandoned. A count, unlike a time, is unaffected by pauses.</summary>
    public int MaxGrafts { get; init; } = 16;

    /// <summary>How long messages are retained for repair. It must exceed <see cref="MaxGraftingMicros"/>.</summary>
    public long KeepMicros { get; init; } = 30_000_000;

    /// <summary>The maximum size of all retained messages. The oldest are dropped first.</summary>
    public long KeepBytes { get; init; } = 16 << 20;

    /// <summary>The maximum size of all messages buffered out of order.</summary>
    public long EarlyBytes { get; init; } = 4 << 20;

    /// <summary>The maximum size of the reply to one request.</summary>
    public int AnswerBytes { get; init; } = 256 << 10;

    /// <summary>The maximum total time spent requesting one message.</summary>
    public long MaxGraftingMicros
    {
        get
        {
            long micros = WaitMicros;
            for (int ask = 0; ask < MaxGrafts; ask++)
                micros += GraftTimeoutMicros << ask / 4;
            return micros;
        }
    }

    /// <summary>Throws <see cref="ArgumentException"/> if the settings would violate a guarantee.</summary>
    public void Check()
    {
        if (MaxDirect < 1)
            throw new ArgumentException($"{nameof(MaxDirect)} must be at least 1, but is {MaxDirect}");
        if (KeepMicros <= MaxGraftingMicros)
            throw new ArgumentException(
                $"messages are kept for {KeepMicros} µs but requested for up to {MaxGraftingMicros} µs: keep them longer"
            );
    }
}
