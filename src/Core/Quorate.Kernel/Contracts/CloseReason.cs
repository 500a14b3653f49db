namespace Quorate.Kernel;

/// <summary>Classifies why a connection failed or closed.</summary>
internal enum CloseKind : byte
{
    /// <summary>The cause is none of the others. It proves nothing about the remote end.</summary>
    Unknown,

    /// <summary>The remote machine reports that no process listens on the port.</summary>
    Refused,

    NoAnswer,
    NoRoute,

    /// <summary>The name server reports that the host name has no address.</summary>
    NoHost,

    /// <summary>This machine lacks the address family, or a local address or port from which to connect.</summary>
    UnusableAddress,

    Reset,

    /// <summary>The remote end closed the connection in an orderly way.</summary>
    Closed,

    /// <summary>The connection was accepted, but the two ends could not establish TLS.</summary>
    Tls,

    /// <summary>The connection was accepted, but the remote process sent no response in time.</summary>
    Unresponsive,

    /// <summary>One member has refused the handshake of the other.</summary>
    Rejected,

    /// <summary>The handshake was refused because two processes use one member id.</summary>
    DuplicateMember,
}

/// <summary>Describes why a connection failed or closed. Code decides on the kind, because the system may translate the text.</summary>
internal readonly record struct CloseReason(CloseKind Kind, string Text)
{
    /// <summary>Gets a value indicating whether the remote end has presented a certificate that is not trusted.</summary>
    public bool IsUntrusted { get; init; }

    public static CloseReason None => Other("");

    public static CloseReason Refused => new(CloseKind.Refused, "connection refused");

    public static CloseReason NoAnswer => new(CloseKind.NoAnswer, "no answer");

    public static CloseReason NoRoute => new(CloseKind.NoRoute, "no route to host");

    public static CloseReason NoHost => new(CloseKind.NoHost, "no such host");

    public static CloseReason Reset => new(CloseKind.Reset, "connection reset");

    public static CloseReason Closed => new(CloseKind.Closed, "the other end closed");

    /// <summary>Gets a message that is the same on every system for the common kinds. Its subject is the remote member.</summary>
    public string Summary =>
        Kind switch
        {
            CloseKind.Refused => Refused.Text,
            CloseKind.NoAnswer => NoAnswer.Text,
            CloseKind.NoRoute => NoRoute.Text,
            CloseKind.NoHost => NoHost.Text,
            CloseKind.Reset => Reset.Text,
            CloseKind.Closed => "it closed the connection",
            _ => Text,
        };

    public static CloseReason Other(string text) => new(CloseKind.Unknown, text);

    public override string ToString() => Text;
}
