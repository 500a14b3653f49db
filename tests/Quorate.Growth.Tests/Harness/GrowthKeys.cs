using Quorate.Protocols.Pbft;
using Quorate.Runtime;
using Quorate.Runtime.Signatures;
using Quorate.Simulation.Signatures;
using Quorate.Simulation.Time;

namespace Quorate.Growth.Tests.Harness;

/// <summary>The keys of a PBFT cluster.</summary>
internal sealed class GrowthKeys
{
    private readonly SimKeyIssuer _issuer = new(1);
    private readonly Schedule _schedule;

    private GrowthKeys(GrowthMember[] members, Schedule schedule)
    {
        _schedule = schedule;
        foreach (var member in members)
            member.Keys = this;
        Group = new(
            "pbft",
            [.. members.Select(m => new ConfiguredMember(m.Id, m.PrepareDirectory(), true, m.PeerAddress, Key: _issuer.New()))]
        );
    }

    public KeyedGroup Group { get; }

    public static void Give(GrowthMember[] members, Schedule schedule) => _ = new GrowthKeys(members, schedule);

    public ISignatures SignaturesOf(GrowthMember member)
    {
        var named = Group.Formed.Configuration.Find(member.Id)!;
        return new SimSignatures(_issuer, named.Key, new Signer(named.Id, named.Directory), _schedule, member.Wake, seed: 1);
    }
}
