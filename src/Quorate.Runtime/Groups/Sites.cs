using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>Where a member stands. Equal numbers are one zone, one rack of it, one host.</summary>
internal readonly record struct Site(int Zone, int Rack, int Host)
{
    /// <summary>One more stands there: with how many a member shares its zone, its rack and its host.</summary>
    public void CountIn(in Site other, ref (int Zone, int Rack, int Host) shared)
    {
        if (other.Zone == Zone) shared.Zone++;
        if (other.Rack == Rack) shared.Rack++;
        if (other.Host == Host) shared.Host++;
    }
}

/// <summary>
/// Where members stand (partitions.md §6), by what they say of themselves and by the hosts of their addresses. Those that name no zone
/// count as one zone, since nobody knows that they are apart; so it is with racks.
/// </summary>
/// <param name="labels">Of each member; null: nobody has any.</param>
internal sealed class Sites(Func<ReplicaId, IReadOnlyList<Label>>? labels = null)
{
    private readonly Dictionary<string, int> _numbers = [];
    private readonly Site?[] _known = new Site?[256];

    public IReadOnlyList<Label> LabelsOf(ReplicaId id) => labels?.Invoke(id) ?? [];

    /// <summary>The group may have replicas there.</summary>
    public bool Suits(GroupRow group, ReplicaId id)
    {
        bool suits = Labels.Suit(group.Labels, LabelsOf(id));
        Mutants.Swap(Mutant.PlacementForgetsLabels, ref suits, true);
        return suits;
    }

    public Site Of(ConfiguredMember member) => _known[member.Id.Value] ??= Find(member);

    private Site Find(ConfiguredMember member)
    {
        var own = LabelsOf(member.Id);
        string zone = Labels.ValueOf(own, Labels.Zone), rack = Labels.ValueOf(own, Labels.Rack);
        string host = ClientAddress.HostOf(member.Address).ToString().ToLowerInvariant();
        return new Site(NumberOf($"zone {zone}"), NumberOf($"rack {zone} {rack}"), NumberOf($"host {host}"));
    }

    private int NumberOf(string name)
    {
        if (!_numbers.TryGetValue(name, out int number)) _numbers[name] = number = _numbers.Count;
        return number;
    }
}
