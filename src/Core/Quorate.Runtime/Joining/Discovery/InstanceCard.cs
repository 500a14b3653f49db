using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Joining;

/// <summary>What an instance tells others about itself (joining.md §2). A later release may append fields.</summary>
/// <param name="Directory">The id of its data directory, which identifies it.</param>
/// <param name="Address">The address at which it accepts peers.</param>
internal sealed record InstanceCard(string ClusterName, ulong Directory, string Address)
{
    public const int MaxAcquaintances = 8;

    /// <summary>A DNS name of 253 characters, and a port.</summary>
    private const int MaxAddressLength = 260;

    /// <summary>Gets the settings that all members must share.</summary>
    public InstanceKind Kind { get; init; } = new("");

    /// <summary>Gets the number of voters with which it would form a cluster, or 0 if it does not form one.</summary>
    public int FormsWith { get; init; }

    /// <summary>Gets the proposal to which a candidate has agreed. Member 1 is the proposer.</summary>
    public BootstrapRecord? Agreement { get; init; }

    /// <summary>Gets the number of its own latest proposal.</summary>
    public long LastProposal { get; init; }

    public bool IsDeparting { get; init; }

    /// <summary>Gets a value indicating whether it is a candidate that has not been a ready standby yet.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Gets a value indicating whether it is a candidate that no leader has dialed yet (joining.md §4.3).</summary>
    public bool AwaitsDial { get; init; }

    /// <summary>Gets the address that the sender has dialed. It is empty in an answer, and from release 0.3.0.</summary>
    public string Dialed { get; init; } = "";

    /// <summary>Gets a candidate's evidence of a cluster, or an empty string if it has none.</summary>
    public string Objection { get; init; } = "";

    /// <summary>Gets the cluster that it knows. A member always describes its own.</summary>
    public ClusterSighting? Sighting { get; init; }

    /// <inheritdoc cref="JoinSettings.Zone"/>
    public string Zone { get; init; } = "";

    /// <summary>Gets addresses that have recently answered it.</summary>
    public string[] Acquaintances { get; init; } = [];

    /// <summary>Gets its state as a member, or <see langword="null"/> if it is a candidate.</summary>
    public MemberCard? Member { get; init; }

    /// <summary>Gets the highest level that its release implements.</summary>
    public RulesLevel Rules { get; init; } = RulesLevel.Latest;

    public ClientAccessCard Clients { get; init; } = new();

    /// <summary>Gets a value indicating whether everything that a receiver stores, commits or dials has a usable size.</summary>
    private bool IsValid =>
        Directory != 0
        && Address.Length > 0
        && Acquaintances.Length <= MaxAcquaintances
        && Acquaintances.Append(Address).All(static address => address.Length <= MaxAddressLength)
        && new[] { Agreement, Member?.Record }.All(static record =>
            record is null || (record.Members.Length > 0 && record.Encode().Length <= Storage.IdentityFile.MaxBootstrapBytes)
        )
        && (Member is null || Member.Cluster == Sighting?.Cluster)
        && Member?.Applied.Configuration.Members.Length is null or <= Limits.MaxMembers;

    /// <summary>Decodes a card, or returns <see langword="null"/> if it is malformed.</summary>
    public static InstanceCard? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var card = new InstanceCard(r.Text(), r.UInt64(), r.Text())
        {
            Kind = InstanceKind.Parse(r.Text()),
            FormsWith = r.Byte(),
            Agreement = r.Sized() is { IsEmpty: false } agreement ? BootstrapRecord.Decode(agreement) : null,
            LastProposal = r.Int64(),
            IsDeparting = r.Bool(),
            Acquaintances = r.Text().Split(',', StringSplitOptions.RemoveEmptyEntries),
            Zone = r.Text(),
            Member = r.Bool() ? MemberCard.Read(ref r) : null,
            Clients = ClientAccessCard.Read(ref r),
            Rules = Releases.Of030,
        };
        if (!r.AtEnd)
            card = card.ReadAdditions(ref r);
        else if (card.Member is { } member)
            card = card with { Sighting = ClusterSighting.Of(member) };
        return r.Ok && card.IsValid ? card : null;
    }

    public void Write(ByteWriter w)
    {
        w.Text(ClusterName);
        w.UInt64(Directory);
        w.Text(Address);
        w.Text(Kind.ToString());
        w.Byte((byte)FormsWith);
        w.Sized(Agreement?.Encode() ?? []);
        w.Int64(LastProposal);
        w.Bool(IsDeparting);
        w.Text(string.Join(',', Acquaintances));
        w.Text(Zone);
        w.Bool(Member is not null);
        Member?.Write(w);
        Clients.Write(w);
        w.Bool(IsWaiting);
        w.Bool(AwaitsDial);
        w.Text(Dialed);
        w.Text(Objection);
        w.Sized(Sighting?.Encode() ?? []);
        Member?.WriteAdditions(w);
        w.Byte((byte)Rules);
    }

    /// <summary>Reads the fields that release 0.3.0 lacks.</summary>
    private InstanceCard ReadAdditions(ref ByteReader r) =>
        this with
        {
            IsWaiting = r.Bool(),
            AwaitsDial = r.Bool(),
            Dialed = r.Text(),
            Objection = r.Text(),
            Sighting = ClusterSighting.Decode(r.Sized()),
            Member = Member?.ReadAdditions(ref r),
            Rules = r.AtEnd ? Releases.Of040 : (RulesLevel)r.Byte(),
        };
}

/// <summary>The part of a card that only a member has.</summary>
/// <param name="Record">The cluster's bootstrap record.</param>
/// <param name="Applied">The newest configuration that the member knows to be committed.</param>
internal sealed record MemberCard(ReplicaId Id, BootstrapRecord Record, ConfigurationAt Applied)
{
    public ulong Cluster { get; } = Record.ClusterId;

    public ReplicaId Leader { get; init; }

    public bool IsServing { get; init; }

    /// <summary>Gets a value indicating whether it has stored any entry. Otherwise its cluster may never have had a leader.</summary>
    public bool HasLog { get; init; }

    /// <inheritdoc cref="Groups.ICatalog.IsPaused"/>
    public bool IsPaused { get; init; }

    public bool IsLeader => Leader == Id;

    /// <summary>Gets a value indicating whether it is linked with a quorum.</summary>
    public bool HasQuorum { get; init; }

    /// <summary>Gets whether it leads, and has no member to replace. It is <see langword="null"/> from release 0.3.0.</summary>
    public bool? IsSettled { get; init; }

    /// <summary>Gets a value indicating whether the member runs release 0.3.0.</summary>
    public bool IsOfEarlierRelease => IsSettled is null;

    /// <summary>Gets the cluster to which it yields (joining.md §7), or <see langword="null"/>.</summary>
    public ClusterSighting? Rival { get; init; }

    public static MemberCard? Read(ref ByteReader r)
    {
        var id = new ReplicaId(r.Byte());
        var record = BootstrapRecord.Decode(r.Sized());
        long index = r.Int64();
        var configuration = ClusterConfiguration.Decode(r.Sized());
        if (record is null || configuration is null || configuration.Members.Any(static m => m.Id.Value is 0 or byte.MaxValue))
        {
            r.Fail();
            return null;
        }
        return new MemberCard(id, record, new ConfigurationAt(index, configuration))
        {
            Leader = new ReplicaId(r.Byte()),
            IsServing = r.Bool(),
            HasLog = r.Bool(),
            IsPaused = !r.AtEnd && r.Bool(),
        };
    }

    public void Write(ByteWriter w)
    {
        w.Byte(Id.Value);
        w.Sized(Record.Encode());
        w.Int64(Applied.Index);
        w.Sized(Applied.Configuration.Encode());
        w.Byte(Leader.Value);
        w.Bool(IsServing);
        w.Bool(HasLog);
        w.Bool(IsPaused);
    }

    public MemberCard ReadAdditions(ref ByteReader r) =>
        this with
        {
            HasQuorum = r.Bool(),
            IsSettled = r.Bool(),
            Rival = ClusterSighting.Decode(r.Sized()),
        };

    public void WriteAdditions(ByteWriter w)
    {
        w.Bool(HasQuorum);
        w.Bool(IsSettled == true);
        w.Sized(Rival?.Encode() ?? []);
    }
}
