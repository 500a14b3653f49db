using Quorate.Storage;

namespace Quorate.Runtime.Tests.Support;

/// <summary>A complete member of a register group or a standalone ring. It has no client port.</summary>
internal sealed class PlainNode : ITurnHandler, IEventLog, IRandomSource
{
    private Prng _random;

    /// <summary>Starts the member. Without a disk, it uses the storage level "memory".</summary>
    public PlainNode(
        InMemoryNetwork network,
        byte id,
        IEnumerable<byte> listed,
        GroupProtocol protocol,
        IMemberKind kind,
        Simulation.SimDisk? disk = null,
        string? address = null
    )
    {
        Disk = disk ?? new Simulation.SimDisk(id);
        address ??= $"m{id}:1";
        _random = new Prng(disk is null ? id : (ulong)network.Micros + id);
        Id = new ReplicaId(id);
        Endpoint = network.Open(address, this);
        Member = new Member(
            new MemberOptions
            {
                Self = Id,
                Members = [.. listed.Select(i => (new ReplicaId(i), i == id ? address : $"m{i}:1"))],
                PeerAddress = address,
                CheckInvariants = true,
                Protocol = protocol,
                Storage = new StorageOptions
                {
                    DataDirectory = "/data",
                    Self = Id,
                    Level = disk is null ? StorageLevel.Memory : StorageLevel.Disk,
                    HasUnreplicatedRecords = protocol.Name == Registers.RegisterMember.Protocol,
                },
            },
            Disk,
            Endpoint,
            this,
            this,
            kind
        );
        Member.Start(network.Now);
    }

    public ReplicaId Id { get; }
    public NetworkEndpoint Endpoint { get; }
    public Simulation.SimDisk Disk { get; }
    public Member Member { get; }
    public List<string> LogLines { get; } = [];

    public void BeginTurn(Instant now)
    {
        Disk.RunDue(now.Micros);
        Member.BeginTurn(now);
    }

    public void Poll(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, Severity level, string text) => LogLines.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_random.Next();
    }
}
