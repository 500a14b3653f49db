namespace Quorate.Simulation.Core;

/// <summary>
/// The additional parameters that a seed selects for a varied core simulation (<see cref="SimOptions.Varied"/>): unusual groups, tiny
/// limits, slow links and disks, and faults aimed at the protocol.
/// </summary>
internal sealed class CoreVariant
{
    /// <summary>The largest entry that the cores accept. It is small, so that a few entries exhaust every window.</summary>
    public const int MaxEntryBytes = 100;

    public const int MaxPendingReads = 20;

    private readonly ulong _seed;

    public CoreVariant(ulong seed, string protocol)
    {
        _seed = seed;
        var prng = new Prng(seed);
        bool isZab = protocol == "zab";
        bool isMultiPaxos = protocol == "multi-paxos";
        Members = ((ReadOnlySpan<int>)[5, 1, 2, 4, 3, 3, 3, 3])[(int)prng.Below(8)];
        Spares = prng.Chance(0.5) ? (int)prng.Between(1, 3) : 0;
        if (isZab || (isMultiPaxos && Spares == 0))
            Rule = DrawRule(ref prng);
        MaxDelayMicros = prng.Between(200, 3_000);
        MaxJournalMicros = prng.Between(500, 30_000);
        ClientTimeoutMicros = prng.Between(10_000, 100_000);
        CopyEvery = (int)prng.Between(50, 150);
        AnnouncesHealedLinks = prng.Chance(0.5);
        MaxDriftPerMillion = isMultiPaxos ? 9_000 : 300; // leases must tolerate a drift of 1%
        KeepsHub = isMultiPaxos && Members >= 3 && Spares == 0 && prng.Chance(0.4);
        MaxVotersPerChange = isZab ? 3 : 1;
        SparesKnowMembers = isZab;
    }

    public int Members { get; }

    /// <summary>The number of nodes that stand by. The membership changes if there are any.</summary>
    public int Spares { get; }

    public QuorumRule Rule { get; }

    public long MaxDelayMicros { get; }

    public long MaxJournalMicros { get; }

    /// <summary>The timeout of the clients until healing. It is short, so that isolated nodes keep receiving requests.</summary>
    public long ClientTimeoutMicros { get; }

    /// <summary>The number of turns after which a core is replaced with its copy.</summary>
    public int CopyEvery { get; }

    /// <summary>Whether the nodes are notified when their links heal. Progress must not depend on it.</summary>
    public bool AnnouncesHealedLinks { get; }

    public int MaxDriftPerMillion { get; }

    /// <summary>Whether only the links to and from one node work after healing.</summary>
    public bool KeepsHub { get; }

    public int MaxVotersPerChange { get; }

    /// <summary>Whether the spares start with the initial configuration (docs/internals/decisions/0007).</summary>
    public bool SparesKnowMembers { get; }

    /// <summary>Creates the random stream from which a protocol draws its options.</summary>
    public Prng NewOptionsStream() => new(_seed ^ 0x0971_0115);

    /// <summary>Returns the member with the weight or zone that the quorum rule assigns to it. A weight may be 0.</summary>
    public ConfiguredMember Place(ConfiguredMember member) =>
        Rule.Kind switch
        {
            QuorumKind.Weighted => member with { Weight = (byte)(member.Id.Value % 3 + (int)(_seed % 2)) },
            QuorumKind.Zones => member with { Zone = (byte)(_seed % 2 == 0 ? member.Id.Value % 3 : (member.Id.Value - 1) / 2) },
            _ => member,
        };

    // Flexible sizes fit only one number of voters, so they require a fixed membership.
    private QuorumRule DrawRule(ref Prng prng)
    {
        bool mayBeFlexible = Members >= 3 && Spares == 0;
        return prng.Below(12) switch
        {
            0 or 1 when Members >= 2 => new QuorumRule(QuorumKind.Weighted),
            2 or 3 when Members >= 3 => new QuorumRule(QuorumKind.Zones),
            4 or 5 or 6 when mayBeFlexible => Flexible(election: (int)prng.Between(1, Members + 1)),
            _ => default,
        };
    }

    private QuorumRule Flexible(int election) => new(QuorumKind.Flexible, (byte)election, (byte)(Members + 1 - election));
}
