namespace Quorate.Typed;

/// <summary>Counts a member's typed connections, watches and frames for its metrics.</summary>
internal sealed class TypedMetrics
{
    /// <summary>Gets or sets the number of connections that are not multiplexed.</summary>
    public int Connections { get; set; }

    /// <summary>Gets or sets the number of watches and follows.</summary>
    public int Watches { get; set; }

    public long Received { get; set; }

    public long Sent { get; set; }
}
