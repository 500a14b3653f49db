using Quorate.Runtime;

namespace Quorate.ZooKeeper;

/// <summary>
/// This member's view of the ensemble: the applied configuration, and the client addresses that the other members report. Views may differ
/// briefly, so they are not part of the replicated tree.
/// </summary>
internal sealed class EnsembleView(Member member) : IEnsemble
{
    private ClusterConfiguration? _configuration;
    private long _facts = -1;

    public bool TryRead(out byte[]? text)
    {
        text = null;
        var configuration = member.Sessions.Configuration;
        if (ReferenceEquals(configuration, _configuration) && member.Facts.Changes == _facts) return false;
        (_configuration, _facts) = (configuration, member.Facts.Changes);
        if (configuration.Members.Length > 1) text = Write(configuration);
        return true;
    }

    /// <summary>
    /// Formats the configuration. It is a separate method because its lambda allocates a closure on entry, and <see cref="TryRead"/> runs
    /// every turn.
    /// </summary>
    private byte[] Write(ClusterConfiguration configuration)
    {
        // A member of the first release does not report its client address.
        // Clients would drop a member that is missing from the list, so no addresses are listed until all are known.
        bool complete = !Array.Exists(configuration.Members, IsSilent);
        var members = configuration.Members.Select(
            m => new EnsembleMember(m.Id.Value, m.Address, m.Voter, complete ? ClientOf(m.Id) : "", m.Id == member.Options.Self));
        return EnsembleConfigWriter.Text(members, member.Sessions.ConfigurationIndex);
    }

    private bool IsSilent(ConfiguredMember other) =>
        other.Id != member.Options.Self && member.Mesh.IsUp(other.Id) && member.Facts.Of(other.Id) is null;

    private string ClientOf(ReplicaId id) => id == member.Options.Self ? member.ClientAddress : member.Facts.Of(id)?.Client ?? "";
}
