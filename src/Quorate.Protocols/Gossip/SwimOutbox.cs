namespace Quorate.Protocols.Gossip;

/// <summary>Reports a change in a peer's state. Consumers must ignore an event with an older incarnation.</summary>
internal readonly record struct PeerEvent(PeerId Id, PeerState State, Incarnation Incarnation, PeerProperties? Properties);

/// <summary>The output of one step of a <see cref="SwimCore"/>. The host clears it between steps.</summary>
internal sealed class SwimOutbox
{
    public List<SwimMessage> Messages { get; } = [];
    public List<PeerEvent> Events { get; } = [];

    /// <summary>For the trace and the operator.</summary>
    public List<SwimDiagnostic> Diagnostics { get; } = [];

    public void Clear()
    {
        Messages.Clear();
        Events.Clear();
        Diagnostics.Clear();
    }
}

/// <summary>The kind of a <see cref="SwimDiagnostic"/>.</summary>
internal enum SwimDiagnosticKind : byte
{
    /// <summary>It was accused and raised its incarnation.</summary>
    Refuted = 1,

    /// <summary>A probe found nobody.</summary>
    ProbeFailed,

    /// <summary>An incarnation that cannot be true was refused.</summary>
    Implausible,

    /// <summary>A message for somebody else came here.</summary>
    Misdirected,
}

/// <summary>A diagnostic event for traces and operators.</summary>
internal readonly record struct SwimDiagnostic(SwimDiagnosticKind Kind, PeerId About, Incarnation Incarnation);
