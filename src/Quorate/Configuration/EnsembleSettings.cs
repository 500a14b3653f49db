using Quorate.Runtime.Bootstrap;

namespace Quorate;

/// <summary>Derives a member's id, member list and peer port from ZooKeeper's server lines.</summary>
internal static class EnsembleSettings
{
    /// <summary>Sets the options that follow from <see cref="CompatibilityOptions.Servers"/>. Returns an error message or null.</summary>
    /// <param name="listenOnAllAddresses">The value of ZooKeeper's <c>quorumListenOnAllIPs</c>.</param>
    public static string? Apply(QuorateOptions options, bool listenOnAllAddresses)
    {
        var servers = options.Compatibility.Servers;
        if (servers.Count == 0)
            return null;
        if (options.Compatibility.ServerId is not { } id)
            return "myid: the file is missing from dataDir; it must contain the N of this server's server.N line";
        if (servers.FirstOrDefault(s => s.Id == id) is not { } own)
            return $"myid: this server's id is {id}, but there is no line server.{id}; add the line, or correct the myid file";
        if (servers.All(static s => s.IsObserver))
            return "server.N: all servers are observers; at least one must be a participant";
        if (servers.GroupBy(static s => s.MemberId).FirstOrDefault(static same => same.Count() > 1) is { } clash)
            return $"server.{clash.First().Id} and server.{clash.Last().Id} both map to member id {clash.Key.Value}; give one of them "
                + "an unused id from 1 to 119, in its myid file and in the configuration of every server";
        options.Id = own.MemberId.Value;
        options.Members = string.Join(
            ',',
            servers.OrderBy(static s => s.MemberId).Select(s => $"{s.MemberId.Value}={(s.Id == id ? s.Address : s.DialedAddress)}")
        );
        if (listenOnAllAddresses)
            options.Peer = own.WildcardAddress;
        return ServerAgreement.ValidateSize(ServerAgreement.Describe(ClusterConfiguration.None, servers, 0));
    }

    /// <summary>Returns a line for each member, with the addresses of the <c>members</c> setting, which may override zoo.cfg.</summary>
    public static ServerLine[] Of(QuorateOptions options) =>
        options.Compatibility.Servers.Count == 0 || options.Members.Length == 0
            ? []
            : [.. options.ParseMembers().Select(m => LineOf(options, m.Id).At(m.Address) with { HasMoreAddresses = false })];

    /// <summary>Returns the ids of the listed members that are not observers.</summary>
    public static byte[] VotersOf(QuorateOptions options) =>
        [.. options.ParseMembers().Select(static m => m.Id).Where(id => !LineOf(options, id).IsObserver)];

    private static ServerLine LineOf(QuorateOptions options, byte id) =>
        options.Compatibility.Servers.FirstOrDefault(s => s.MemberId.Value == id) ?? new ServerLine(id, "", 0, 0, false, "");
}
