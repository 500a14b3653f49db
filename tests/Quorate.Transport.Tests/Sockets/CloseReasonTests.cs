using System.Net.Sockets;
using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

public class CloseReasonTests
{
    [Theory]
    [InlineData(SocketError.ConnectionRefused, "connection refused")]
    [InlineData(SocketError.ConnectionReset, "connection reset")]
    [InlineData(SocketError.TimedOut, "no answer")]
    [InlineData(SocketError.HostUnreachable, "no route to host")]
    [InlineData(SocketError.NetworkUnreachable, "no route to host")]
    [InlineData(SocketError.HostNotFound, "no such host")]
    [InlineData(SocketError.AccessDenied, "a translated text")]
    public void Reasons_have_the_same_text_in_every_language(SocketError error, string summary) =>
        Assert.Equal(summary, SocketErrors.Of(new SocketException((int)error, "a translated text")).Summary);

    [Theory, Trait("Platform", "Linux")]
    [InlineData(24, nameof(CloseKind.Unknown))] // EMFILE
    [InlineData(97, nameof(CloseKind.UnusableAddress))] // EAFNOSUPPORT
    [InlineData(99, nameof(CloseKind.UnusableAddress))] // EADDRNOTAVAIL
    [InlineData(101, nameof(CloseKind.NoRoute))] // ENETUNREACH
    [InlineData(104, nameof(CloseKind.Reset))] // ECONNRESET
    [InlineData(110, nameof(CloseKind.NoAnswer))] // ETIMEDOUT
    [InlineData(111, nameof(CloseKind.Refused))] // ECONNREFUSED
    [InlineData(112, nameof(CloseKind.NoRoute))] // EHOSTDOWN
    public void A_native_error_has_a_kind_and_the_text_of_the_system(int error, string kind) =>
        Assert.Equal(new(Enum.Parse<CloseKind>(kind), Libc.Error(error)), EpollConnection.ReasonOf(error));

    [Theory]
    [InlineData(SocketError.ConnectionRefused, SocketError.AddressNotAvailable)]
    [InlineData(SocketError.HostUnreachable, SocketError.ConnectionRefused)]
    [InlineData(SocketError.ConnectionReset, SocketError.TimedOut)]
    public void The_order_of_addresses_does_not_hide_a_process(SocketError reported, SocketError other)
    {
        Assert.Equal(SocketErrors.Of(reported), ReasonAfter(reported, other));
        Assert.Equal(SocketErrors.Of(reported), ReasonAfter(other, reported));
    }

    private static CloseReason ReasonAfter(params SocketError[] errors)
    {
        var failures = new DialFailures();
        foreach (var error in errors)
            failures.Add(SocketErrors.Of(error));
        return failures.Reason;
    }
}
