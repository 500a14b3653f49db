namespace Quorate.Protocols.Gossip;

/// <summary>Reports a change in a peer's state. Consumers must ignore an event with an older incarnation.</summary>
internal readonly record struct PeerEvent(PeerId Id, PeerState State, Incarnation Incarnation, PeerProperties? Properties);

/// <summary>The output of one step of a <see cref="SwimCore"/>. The host clears it between steps.</summary>
internal sealed class SwimOutbox
{
    public List<SwimMessage> Messages { get; } = [];
    public List<PeerEvent> Events { get; } = [];

    /// <summary>Diagnostic events for traces and operators.</summary>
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
    /// <summary>This peer refuted an accusation by raising its incarnation.</summary>
    Refuted = 1,

    /// <summary>A probe received no reply.</summary>
    ProbeFailed,

    /// <summary>An implausible incarnation was rejected.</summary>
    Implausible,

    /// <summary>A message addressed to another peer was received.</summary>
    Misdirected,
}

/// <summary>A diagnostic event for traces and operators.</summary>
internal readonly record struct SwimDiagnostic(SwimDiagnosticKind Kind, PeerId About, Incarnation Incarnation);
