namespace Quorate;

/// <summary>
/// Specifies when a one-off job is due. Pass a <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/> in its place. The default value, a
/// negative delay and a time in the past all mean now.
/// </summary>
public readonly record struct QuorateJobTime
{
    internal TimeSpan Delay { get; private init; }

    internal DateTimeOffset? Time { get; private init; }

    /// <summary>Converts a delay.</summary>
    /// <param name="delay">The time from the call that enqueues the job.</param>
    public static implicit operator QuorateJobTime(TimeSpan delay) => new() { Delay = delay };

    /// <summary>Converts a point in time.</summary>
    /// <param name="time">The time at which the job is due.</param>
    public static implicit operator QuorateJobTime(DateTimeOffset time) => new() { Time = time.ToUniversalTime() };
}
