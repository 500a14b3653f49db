namespace Quorate.Simulation.Core;

/// <summary>The kinds of <see cref="CoreRequest"/>.</summary>
internal enum RequestKind
{
    Command,
    Read,
    Configuration,
    Transfer,
}

/// <summary>A request from a client or an operator to one node.</summary>
internal readonly record struct CoreRequest(RequestKind Kind)
{
    /// <summary>The client that waits for the response, or null for an operator's request.</summary>
    public CoreClient? Client { get; init; }
    public RegisterCommand Command { get; init; }
    public ClusterConfiguration? Configuration { get; init; }
    public ReplicaId Target { get; init; }
}

/// <summary>Packs the request kind, the client and its attempt number into the proposal id that a core returns with its response.</summary>
internal readonly record struct ProposalTag(RequestKind Kind, int Client, long Asking)
{
    private const int KindBits = 2,
        ClientBits = 14;
    public const int MaxClients = 1 << ClientBits;

    public long Number => Asking << (ClientBits + KindBits) | (long)Client << KindBits | (long)Kind;

    public static ProposalTag Of(long number) =>
        new((RequestKind)(number & ((1 << KindBits) - 1)), (int)(number >> KindBits) & (MaxClients - 1), number >> (ClientBits + KindBits));
}

/// <summary>The outcome of a client request.</summary>
internal enum Reply
{
    /// <summary>The request took effect.</summary>
    Done,

    /// <summary>The write expected a different version.</summary>
    Unfit,

    /// <summary>The request did not and will not take effect.</summary>
    Refused,
}
