using Quorate.Runtime.Joining;
using Quorate.Shell;

namespace Quorate.Http.Data;

/// <summary>The client ports through which an instance handles HTTP data requests (joining.md §9).</summary>
/// <param name="Addresses">The comma-separated addresses, or an empty string if there is none.</param>
/// <param name="Cluster">The id of their cluster, or 0 at the instance's own port.</param>
internal readonly record struct ClientRoute(string Addresses, bool IsSecure, ulong Cluster = 0)
{
    public static ClientRoute ToSelf(QuorateMember member) =>
        member.ZooKeeper is { Length: > 0 } plain
            ? new(MemberClient.ToConnectAddress(plain), IsSecure: false)
            : new(MemberClient.ToConnectAddress(member.SecureClients), IsSecure: true);

    /// <summary>Returns the route to the members that a card lists.</summary>
    public static ClientRoute ToMembers(QuorateMember member, InstanceCard card)
    {
        var (_, plain, secure) = card.Clients is { Plain: "", Secure: "" } ? AssumeOwnPorts(member.Options, card.Member!) : card.Clients;
        bool isSecure = plain.Length == 0 && member.Options.TlsFiles is not null;
        return new(isSecure ? secure : plain, isSecure, card.Member!.Cluster);
    }

    /// <summary>Members of release 0.3.0 list no client ports, but identical instances use the same ones.</summary>
    private static ClientAccessCard AssumeOwnPorts(QuorateOptions options, MemberCard card)
    {
        var peers = card.Applied.Configuration.Members.Select(static m => Address.Parse(m.Address, out _)).OfType<Address>();
        string At(Address? own) =>
            own is { Port: > 0 } port
                ? string.Join(',', peers.Where(peer => peer.IsLoopback || !port.IsLoopback).Select(peer => peer with { Port = port.Port }))
                : "";
        return new(Plain: At(Address.Parse(options.ZooKeeper, out _)), Secure: At(options.SecureAddress()));
    }
}
