using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Simulation.Signatures;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Served;

/// <summary>Generates the members' keys and their shared key file before startup, as <c>quorate keys new</c> does.</summary>
internal sealed class ServedKeys(ulong seed, Schedule schedule)
{
    private readonly SimKeyIssuer _issuer = new(seed ^ 0x4E75);

    public KeyedGroup? Group { get; private set; }

    public void Give(List<SimMember> members)
    {
        var named = new List<ConfiguredMember>();
        foreach (var m in members)
        {
            ulong directory = MemberStore.Prepare(m.Disk, m.Storage, new SimSeed(seed ^ (ulong)m.Number));
            named.Add(new ConfiguredMember(new ReplicaId((byte)m.Number), directory, true, m.PeerAddress, Key: _issuer.New()));
        }
        var chance = new Prng(seed ^ 0x0b710f5);
        Group = new KeyedGroup(
            "pbft",
            named,
            rules: new GroupRules { RotateEvery = chance.Chance(0.25) ? (int)chance.Between(1, 100) : 0 }
        );
    }

    /// <summary>Creates the signing interface for the member's current process.</summary>
    public ISignatures SignaturesOf(SimMember member)
    {
        var named = Group!.Formed.Configuration.Find(new ReplicaId((byte)member.Number))!;
        int life = member.Incarnation;
        return new SimSignatures(
            _issuer,
            named.Key,
            new Signer(named.Id, named.Directory),
            schedule,
            () =>
            {
                if (member.Incarnation == life)
                    member.WakeAfter(1);
            },
            seed ^ (ulong)(member.Number * 1_000_003 + life)
        );
    }
}
