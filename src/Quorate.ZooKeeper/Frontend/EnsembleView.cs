using Quorate.Runtime;

namespace Quorate.ZooKeeper;

/// <summary>
/// The ensemble as this member knows it: the applied configuration, and what the others say of their client ports. Members may know
/// different things for a moment, so it is shown by each for itself and is no part of the replicated tree.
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
    /// By itself, because its lambda needs an object for what it uses, which the compiler makes where the method begins: the question
    /// above is asked in every turn, and must allocate nothing.
    /// </summary>
    private byte[] Write(ClusterConfiguration configuration)
    {
        // A member of the first release does not say where its clients connect.
        // A list without it would make clients forget it, so there is none until all say it.
        bool complete = !Array.Exists(configuration.Members, IsSilent);
        var members = configuration.Members.Select(
            m => new EnsembleMember(m.Id.Value, m.Address, m.Voter, complete ? ClientOf(m.Id) : "", m.Id == member.Options.Self));
        return WriteEnsemble.Text(members, member.Sessions.ConfigurationIndex);
    }

    private bool IsSilent(ConfiguredMember other) =>
        other.Id != member.Options.Self && member.Mesh.IsUp(other.Id) && member.Facts.Of(other.Id) is null;

    private string ClientOf(ReplicaId id) => id == member.Options.Self ? member.ClientAddress : member.Facts.Of(id)?.Client ?? "";
}
