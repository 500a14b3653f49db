using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>The location of a member. Equal numbers denote the same zone, rack or host.</summary>
internal readonly record struct Site(int Zone, int Rack, int Host)
{
    /// <summary>Adds one to each count for which the other site matches this one.</summary>
    public void CountIn(in Site other, ref (int Zone, int Rack, int Host) shared)
    {
        if (other.Zone == Zone)
            shared.Zone++;
        if (other.Rack == Rack)
            shared.Rack++;
        if (other.Host == Host)
            shared.Host++;
    }
}

/// <summary>
/// Derives the location of each member from its labels and the host of its address (partitions.md §6). Members without a zone label count
/// as one zone, because they are not known to be apart. The same applies to racks.
/// </summary>
/// <param name="labels">Gets a member's labels, or is <see langword="null"/> if no member has any.</param>
internal sealed class Sites(Func<ReplicaId, IReadOnlyList<Label>>? labels = null)
{
    private readonly Dictionary<string, int> _numbers = [];
    private readonly Site?[] _known = new Site?[256];

    public IReadOnlyList<Label> LabelsOf(ReplicaId id) => labels?.Invoke(id) ?? [];

    /// <summary>Determines whether a member has the labels that a group requires.</summary>
    public bool Suits(GroupRow group, ReplicaId id)
    {
        bool suits = Labels.Matches(group.Labels, LabelsOf(id));
        Mutants.Swap(Mutant.PlacementForgetsLabels, ref suits, true);
        return suits;
    }

    public Site Of(ConfiguredMember member) => _known[member.Id.Value] ??= Find(member);

    private Site Find(ConfiguredMember member)
    {
        var own = LabelsOf(member.Id);
        string zone = Labels.ValueOf(own, Labels.Zone);
        string rack = Labels.ValueOf(own, Labels.Rack);
        string host = ClientAddress.HostOf(member.Address).ToString().ToLowerInvariant();
        return new Site(NumberOf($"zone {zone}"), NumberOf($"rack {zone} {rack}"), NumberOf($"host {host}"));
    }

    private int NumberOf(string name)
    {
        if (!_numbers.TryGetValue(name, out int number))
            _numbers[name] = number = _numbers.Count;
        return number;
    }
}
