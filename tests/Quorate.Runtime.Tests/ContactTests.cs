using System.Net.Sockets;
using Quorate.Runtime.Joining;
using Quorate.Wire.Tls;

namespace Quorate.Runtime.Tests;

/// <summary>Checks what a failed connection proves about an address (joining.md §3).</summary>
public class ContactTests
{
    [Theory]
    [InlineData("10.0.0.1:7101", SocketError.ConnectionRefused, nameof(ContactState.Vacant))]
    [InlineData("[::1]:7101", SocketError.AddressNotAvailable, nameof(ContactState.Vacant))]
    [InlineData("[::1]:7101", SocketError.AddressFamilyNotSupported, nameof(ContactState.Vacant))]
    [InlineData("[::1]:7101", SocketError.TimedOut, nameof(ContactState.Silent))]
    [InlineData("127.0.0.1:7101", SocketError.AddressNotAvailable, nameof(ContactState.Silent))]
    [InlineData("[fd00::1]:7101", SocketError.AddressNotAvailable, nameof(ContactState.Silent))]
    [InlineData("[fd00::1]:7101", SocketError.AddressFamilyNotSupported, nameof(ContactState.Silent))]
    [InlineData("10.0.0.1:7101", SocketError.HostDown, nameof(ContactState.Silent))]
    [InlineData("10.0.0.1:7101", SocketError.NetworkUnreachable, nameof(ContactState.Silent))]
    [InlineData("10.0.0.1:7101", SocketError.ConnectionReset, nameof(ContactState.Unusable))]
    [InlineData("10.0.0.1:7101", SocketError.TooManyOpenSockets, nameof(ContactState.Unusable))]
    public void The_error_number_decides_the_state(string address, SocketError error, string state)
    {
        var contact = new Contact(address);
        contact.OnFailure(SocketErrors.Of(new SocketException((int)error, "a translated text")), 0);
        Assert.Equal(state, contact.State.ToString());
    }

    [Fact]
    public void An_unknown_failure_never_settles_whatever_its_text()
    {
        var contact = new Contact("10.0.0.1:7101");
        contact.OnFailure(CloseReason.Other("connection refused"), 0);
        Assert.False(contact.IsSettled(100 * Contact.SilenceMicros));
    }
}
