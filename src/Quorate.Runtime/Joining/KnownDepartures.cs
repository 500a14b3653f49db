using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>Tracks which other members are departing (joining.md §6). A member that fails during its departure remains one of them.</summary>
internal sealed class KnownDepartures(InstanceView view, PeerView peers)
{
    private readonly List<ulong> _directories = [];

    /// <summary>Gets a value indicating whether this member or a linked one is departing.</summary>
    public bool IsAnyLinked { get; private set; }

    public bool Contains(ConfiguredMember m) => _directories.Contains(m.Directory);

    /// <summary>Reads the facts of linked members, and the cards of the others.</summary>
    public void Update(ClusterConfiguration configuration, bool isSelfDeparting)
    {
        IsAnyLinked = isSelfDeparting;
        _directories.RemoveAll(directory => !Array.Exists(configuration.Members, m => m.Directory == directory));
        foreach (var m in configuration.Members)
        {
            bool isSelf = m.Id == peers.Self;
            bool isLinked = peers.IsLinkedAsRecorded(m) && peers.HasAnnounced(m.Id);
            bool isDeparting =
                isSelf ? isSelfDeparting
                : isLinked ? peers.FactOf(m.Id) is { IsDeparting: true }
                : Contains(m) || view.Answers.Any(card => card.Directory == m.Directory && card.IsDeparting);
            IsAnyLinked |= isLinked && isDeparting;
            _directories.Remove(m.Directory);
            if (isDeparting)
                _directories.Add(m.Directory);
        }
    }
}
