namespace Quorate.Runtime.Membership;

/// <summary>Derives the address at which clients can reach a member.</summary>
internal static class ClientEndpoints
{
    /// <summary>
    /// Returns the address for clients on other machines, or an empty string if there is none. A member's own loopback address is valid for
    /// its own clients, because they have already reached it.
    /// </summary>
    /// <param name="client">The bound HOST:PORT of the member's client port.</param>
    /// <param name="address">The HOST:PORT at which its peers dial it.</param>
    /// <param name="isSelf">Whether the member is the one that the client is connected to.</param>
    public static string Reachable(string client, string address, bool isSelf)
    {
        int colon = client.LastIndexOf(':');
        int peerColon = address.LastIndexOf(':');
        if (colon < 1 || peerColon < 1)
            return "";
        string host = client[..colon];
        string dialled = address[..peerColon];
        if (host is "0.0.0.0" or "[::]")
            return dialled + client[colon..];
        return IsLoopback(host) && !IsLoopback(dialled) && !isSelf ? "" : client;
    }

    /// <summary>Returns the comma-separated client addresses of the specified members, as far as this member knows them.</summary>
    public static string Of(Member member, IEnumerable<ConfiguredMember> members, bool secure)
    {
        var all = new List<string>();
        foreach (var m in members)
        {
            bool isSelf = m.Id == member.Options.Self;
            string address =
                isSelf ? (secure ? member.SecureClientAddress : member.ClientAddress)
                : member.Facts.Of(m.Id) is { } fact ? (secure ? fact.Secure : fact.Client)
                : "";
            if (Reachable(address, m.Address, isSelf) is { Length: > 0 } reachable)
                all.Add(reachable);
        }
        return string.Join(',', all);
    }

    private static bool IsLoopback(string host) => host is "[::1]" or "localhost" || host.StartsWith("127.", StringComparison.Ordinal);
}
