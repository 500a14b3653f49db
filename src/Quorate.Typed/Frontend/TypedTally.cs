namespace Quorate.Typed;

/// <summary>What a member's figures tell of its typed clients.</summary>
internal sealed class TypedTally
{
    public int Connections { get; set; }

    /// <summary>Watches and follows.</summary>
    public int Watches { get; set; }

    /// <summary>Frames read from clients, and written to them.</summary>
    public long Received { get; set; }

    public long Sent { get; set; }
}
