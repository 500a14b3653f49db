using System.Net.Sockets;

namespace Quorate.Wire.Tls;

/// <summary>Classifies the errors of sockets by their numbers.</summary>
internal static class SocketErrors
{
    public static CloseReason Of(SocketError error) => Of(new SocketException((int)error));

    public static CloseReason Of(SocketException failed) => new(KindOf(failed.SocketErrorCode), failed.Message);

    private static CloseKind KindOf(SocketError error) =>
        error switch
        {
            SocketError.ConnectionRefused => CloseKind.Refused,
            SocketError.TimedOut => CloseKind.NoAnswer,
            SocketError.HostUnreachable or SocketError.HostDown => CloseKind.NoRoute,
            SocketError.NetworkUnreachable or SocketError.NetworkDown => CloseKind.NoRoute,
            SocketError.HostNotFound or SocketError.NoData => CloseKind.NoHost,
            SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported => CloseKind.UnusableAddress,
            SocketError.ProtocolFamilyNotSupported or SocketError.ProtocolNotSupported => CloseKind.UnusableAddress,
            SocketError.ConnectionReset or SocketError.NetworkReset => CloseKind.Reset,
            _ => CloseKind.Unknown,
        };
}
