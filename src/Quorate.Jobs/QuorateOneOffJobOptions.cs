namespace Quorate;

/// <summary>Configures how this instance runs a one-off job.</summary>
public sealed class QuorateOneOffJobOptions
{
    /// <summary>Gets or sets how many jobs of this name each instance runs at a time, from 1 to 1,000. The default is 8.</summary>
    public int Parallelism { get; set; } = 8;

    /// <inheritdoc cref="QuorateJobOptions.MaxAttempts"/>
    public int MaxAttempts
    {
        get => Common.MaxAttempts;
        set => Common.MaxAttempts = value;
    }

    /// <inheritdoc cref="QuorateJobOptions.RetryDelay"/>
    public TimeSpan RetryDelay
    {
        get => Common.RetryDelay;
        set => Common.RetryDelay = value;
    }

    /// <inheritdoc cref="QuorateJobOptions.Timeout"/>
    public TimeSpan Timeout
    {
        get => Common.Timeout;
        set => Common.Timeout = value;
    }

    internal QuorateJobOptions Common { get; } = new() { Overlap = JobOverlap.Allow };
}
