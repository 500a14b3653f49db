namespace Quorate.Runtime.Membership;

/// <summary>Lists the addresses at which to dial the other members.</summary>
internal static class PeerAddresses
{
    /// <summary>
    /// Returns the recorded addresses, followed by the configured ones. A replaced member is thus found at its new address first, and a
    /// cluster whose machines all moved is found through the new lists. Empty addresses, of members that started alone, are skipped.
    /// </summary>
    public static List<(ReplicaId Id, string Address)> Of(
        ReplicaId self,
        IReadOnlyList<ConfiguredMember> recorded,
        IReadOnlyList<(ConfiguredMember Member, long Until)> gone,
        IReadOnlyList<(ReplicaId Id, string Address)> listed
    )
    {
        var places = new List<(ReplicaId Id, string Address)>();
        foreach (var place in recorded.Concat(gone.Select(g => g.Member)).Select(m => (m.Id, m.Address)).Concat(listed))
            if (place.Id != self && place.Address.Length > 0 && !places.Contains(place))
                places.Add(place);
        return places;
    }

    /// <summary>Returns the discovered addresses, and those of removed members whose IDs are not among them.</summary>
    public static List<(ReplicaId Id, string Address)> OfDiscovered(
        ReplicaId self,
        IReadOnlyList<(ReplicaId Id, string Address)> found,
        IReadOnlyList<(ConfiguredMember Member, long Until)> gone
    ) => Of(self, [], [.. gone.Where(removed => !found.Any(peer => peer.Id == removed.Member.Id))], found);
}
