using System.Globalization;
using System.Text;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// Reports the member's HTTP address on the client port, so that commands need only one address for a member. It needs no session, and
/// therefore works without a quorum. The response has three lines: the directory id, the HTTP address and the peer address. A fourth is
/// present while the member's application has not opened its HTTP port, and says what it waits for.
/// </summary>
internal sealed class HttpAddressPort(Member member) : IFrontend
{
    private const int MaxWaitChars = 800;

    public static ReadOnlySpan<byte> Magic => "quoh"u8;

    public long NextWake => Instant.Never;

    public IConnectionOwner? Accept(Connection connection)
    {
        var options = member.Options;
        // An embedded member learns its address only after it has started.
        string http = member.Loads.Of(options.Self)?.Measured.Http is { Length: > 0 } reported ? reported : options.HttpAddress;
        connection.Output.Bytes(
            Encoding.UTF8.GetBytes(
                string.Create(CultureInfo.InvariantCulture, $"{member.Store.Identity.Directory:x16}\n{http}\n{options.ListedAddress}\n")
            )
        );
        if (options.HostWait() is { Length: > 0 } wait)
            connection.Output.Bytes(Encoding.UTF8.GetBytes(LongText.Shorten(wait.ReplaceLineEndings(" "), MaxWaitChars) + "\n"));
        connection.Flush();
        return null;
    }

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { } // it keeps no connections

    public void DisconnectAll(string reason) { } // it keeps no connections

    public void Poll(Instant now) { } // it has no timers

    public void WindowOpened() { } // it proposes nothing
}
