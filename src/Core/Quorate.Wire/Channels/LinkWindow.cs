namespace Quorate.Wire;

/// <summary>The state of a <see cref="LinkWindow"/> when a probe was sent.</summary>
internal readonly record struct ProbeStart(long At, long Confirmed, long ConfirmedAt, long Received, bool IsAlone);

/// <summary>
/// Decides how many bytes may be on their way through one socket (links.md §2). It allows what the link delivers in one round trip plus a
/// short delay, so that the link is fully used, and yet an urgent frame finds only a short queue, wherever that queue is.
/// </summary>
/// <param name="minBytes">The size of the window while nothing is known about the link.</param>
/// <param name="queueMicros">The time for which bytes may wait in queues.</param>
internal sealed class LinkWindow(int minBytes, long queueMicros)
{
    public const long MaxBytes = 8 * 1024 * 1024;

    /// <summary>The limit on a short link. It needs no more, and a larger window would take long to drain if the link slowed down.</summary>
    private const long MaxNearBytes = 1024 * 1024;
    private const long MaxBytesPerMicro = 512;

    /// <summary>The time after which a window that no traffic has justified shrinks.</summary>
    private const long ExpiryMicros = 1_000_000;

    /// <summary>The round-trip time without a queue.</summary>
    private long _emptyMicros = ExpiryMicros;

    private long _confirmed;
    private long _confirmedAt;
    private long _justifiedAt;
    private long _bestEstimate;

    // The bytes that were confirmed in quick succession: since a time, and in the period before it.
    private long _burstAt;
    private long _burst;
    private long _lastBurst;
    private long _receivedAtBurst;

    public long Bytes { get; private set; } = minBytes;

    /// <summary>Gets or sets the number of senders that wait for a receipt. They share the window evenly.</summary>
    public int Senders { get; set; }

    /// <summary>Gets or sets the bytes that all senders have written since the last probe.</summary>
    public long Unprobed { get; set; }

    /// <summary>Gets or sets the number of bytes that have arrived from the other end.</summary>
    public long Received { get; set; }

    /// <summary>Creates the window of a connection between a typed client and a member.</summary>
    public static LinkWindow ForClient() => new(minBytes: 32 * 1024, queueMicros: 100_000);

    /// <summary>Forgets the size that an idle link once had.</summary>
    public void Expire(long now)
    {
        if (Senders == 0 && now - _confirmedAt > ExpiryMicros)
            Bytes = minBytes;
    }

    public ProbeStart OnProbe(long now)
    {
        Unprobed = 0;
        return new(now, _confirmed, _confirmedAt, Received, IsAlone: Senders == 0);
    }

    /// <summary>Adapts the window to the receipt for a probe, which confirms the specified number of further bytes.</summary>
    public void OnReceipt(in ProbeStart probe, long bytes, long now)
    {
        _confirmed += bytes;
        _confirmedAt = now;
        CountBurst(probe, bytes, now);
        long delivered = _confirmed - probe.Confirmed;
        long queued = MeasureQueue(now - probe.At, delivered, probe.IsAlone);
        long allowedMicros = _emptyMicros + (queued < queueMicros / 4 ? Math.Max(queueMicros, _emptyMicros) : queueMicros);
        long byRate = delivered * allowedMicros / Math.Max(1, now - probe.ConfirmedAt) + minBytes / 2;

        // A receiver that is short of CPU time answers late, but then confirms much at once. A slow link cannot do that.
        long estimate = Math.Min(Math.Max(byRate, 2 * Math.Max(_burst, _lastBurst)), Math.Max(Bytes, 2 * delivered));
        Mutants.Swap(Mutant.LinkWindowIgnoresDelay, ref estimate, MaxBytes);
        _bestEstimate = queued > queueMicros ? estimate : Math.Max(_bestEstimate, estimate);
        if (estimate < Bytes && queued <= queueMicros && now - _justifiedAt < ExpiryMicros)
            return; // the sender had little to send, which says nothing about the link
        Bytes = Math.Clamp(_bestEstimate, minBytes, Math.Clamp(_emptyMicros * MaxBytesPerMicro, MaxNearBytes, MaxBytes));
        _bestEstimate = 0;
        _justifiedAt = now;
    }

    /// <summary>
    /// Returns the part of a round trip that was spent in queues. The path may have become longer, which shows if the probe had little
    /// ahead of it, or took far longer than the few senders that share a link can cause.
    /// </summary>
    private long MeasureQueue(long roundTrip, long delivered, bool wasAlone)
    {
        if (roundTrip < _emptyMicros)
            _emptyMicros = roundTrip;
        else if (delivered <= 2L * minBytes && roundTrip > 2 * _emptyMicros + 4 * queueMicros)
            _emptyMicros = Math.Min(roundTrip - queueMicros / 4, ExpiryMicros);
        else if (wasAlone && delivered <= minBytes)
            _emptyMicros = Math.Clamp(roundTrip - queueMicros, _emptyMicros, ExpiryMicros); // the delay may be another sender's queue
        return roundTrip - _emptyMicros;
    }

    /// <summary>Receipts that waited behind the other end's data arrive together even on a slow link. Only that data then counts.</summary>
    private void CountBurst(in ProbeStart probe, long bytes, long now)
    {
        if (now - _burstAt > queueMicros / 4)
            (_burstAt, _lastBurst, _burst, _receivedAtBurst) = (now, _burst, 0, Received);
        else if (Received - probe.Received > minBytes / 4)
            _burst = Math.Max(_burst, Math.Min(_burst + bytes, Received - _receivedAtBurst));
        else
            _burst += bytes;
    }
}
