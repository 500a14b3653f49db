using Quorate.Primitives.Tree;
using Quorate.Runtime;
using Quorate.Runtime.Membership;

namespace Quorate.ZooKeeper;

/// <summary>
/// This member's view of the ensemble: the applied configuration, and the client addresses that the other members report. Views may differ
/// briefly, so they are not part of the replicated tree.
/// </summary>
internal sealed class EnsembleView(Member member, DataTree tree) : IEnsemble
{
    private ClusterConfiguration? _configuration;
    private long _facts = -1,
        _nodeZxid;

    /// <summary>Gets the row of /zookeeper/config.</summary>
    public int Node => tree.Find("/zookeeper/config"u8);

    /// <summary>Gets the value for <see cref="ReconfigRequest.NodeZxid"/>.</summary>
    public long NodeZxid => tree.StoredStat(Node).Mzxid;

    public bool TryRead(out byte[]? text)
    {
        text = null;
        var configuration = member.Sessions.Configuration;

        // The lines are known before the state is loaded. Showing them then would date the node before zxids that clients have seen.
        if (configuration.HasServerLines && !member.Sessions.Serving)
            return false;
        long nodeZxid = configuration.HasServerLines ? NodeZxid : 0;
        if (ReferenceEquals(configuration, _configuration) && member.Facts.Changes == _facts && nodeZxid == _nodeZxid)
            return false;
        _configuration = configuration;
        _facts = member.Facts.Changes;
        _nodeZxid = nodeZxid;
        if (configuration.Members.Length > 1 || configuration.HasServerLines)
            text = Write(configuration);
        return true;
    }

    /// <summary>
    /// Formats the configuration. It is a separate method because its lambda allocates a closure on entry, and <see cref="TryRead"/> runs
    /// every turn.
    /// </summary>
    public byte[] Write(ClusterConfiguration configuration)
    {
        // A member of the first release does not report its client address, and a server line may omit it.
        // Clients would drop a member that is missing from the list, so no addresses are added until all are known.
        bool complete = !Array.Exists(configuration.Members, m => m.Server is { } line ? line.ClientAddress.Length == 0 : IsSilent(m));
        bool secure = Array.Exists(configuration.Members, m => HasPort(m.Server, AddressesOf(m.Id).Secure));
        var members = configuration.Members.Select(m =>
        {
            var (plain, tls) = AddressesOf(m.Id);
            bool votes = m.Voter || (m.Returning && configuration.HasServerLines);
            string bound =
                !complete ? ""
                : secure ? tls
                : plain;
            var shown = new EnsembleMember(m.Id.Value, m.Address, votes, bound, m.Id == member.Options.Self)
            {
                Hierarchy = configuration.Rule.Kind is QuorumKind.Zones or QuorumKind.Weighted ? (m.Zone + 1, m.Weight) : null,
            };
            if (m.Server is not { } line)
                return shown;
            bool moved = plain.Length + tls.Length > 0 && !HasPort(line, plain) && !HasPort(line, tls);
            string client = moved ? ClientEndpoints.Reachable(bound, m.Address, shown.IsSelf) : line.ClientAddress;
            return shown with { Line = ServerLine.Of(m) with { ClientAddress = client } };
        });
        long version = ReconfigRequest.VersionOf(configuration, member.Sessions.ConfigurationIndex, _nodeZxid);
        return EnsembleConfigWriter.Text([.. members.OrderBy(static m => m.ServerId)], version);
    }

    private static bool HasPort(ServerLine? line, string bound) =>
        line is not null
        && bound.Length > 0
        && line.ClientAddress.EndsWith(bound[Math.Max(0, bound.LastIndexOf(':'))..], StringComparison.Ordinal);

    private bool IsSilent(ConfiguredMember other) =>
        other.Id != member.Options.Self && member.Mesh.IsUp(other.Id) && member.Facts.Of(other.Id) is null;

    private (string Plain, string Secure) AddressesOf(ReplicaId id) =>
        id == member.Options.Self ? (member.ClientAddress, member.SecureClientAddress)
        : member.Facts.Of(id) is { } fact ? (fact.Client, fact.Secure)
        : ("", "");
}
