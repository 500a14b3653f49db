using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>The part of a card with which an instance that is no member serves HTTP data (joining.md §9).</summary>
/// <param name="Login">The sender's <see cref="MemberOptions.HttpLogin"/>.</param>
/// <param name="Plain">From a member: the comma-separated addresses of the members' client ports.</param>
/// <param name="Secure">The same for their TLS ports.</param>
internal sealed record ClientAccessCard(string Login = "", string Plain = "", string Secure = "")
{
    /// <summary>Reads the part, which the cards of release 0.3.0 lack.</summary>
    public static ClientAccessCard Read(ref ByteReader r) => r.AtEnd ? new() : new(r.Text(), r.Text(), r.Text());

    public static ClientAccessCard Of(Member member)
    {
        // The receiver may be on another machine, so the member's own loopback address does not count.
        string AddressesOf(bool secure) =>
            string.Join(
                ',',
                member
                    .KnownConfiguration.Members.Select(m =>
                        ClientEndpoints.Reachable(ClientEndpoints.Of(member, [m], secure), m.Address, isSelf: false)
                    )
                    .Where(static address => address.Length > 0)
            );
        return new(member.Options.HttpLogin, AddressesOf(secure: false), AddressesOf(secure: true));
    }

    public void Write(ByteWriter w)
    {
        w.Text(Login);
        w.Text(Plain);
        w.Text(Secure);
    }
}
