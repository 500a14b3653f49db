using Quorate.Storage;

namespace Quorate.Runtime.Tests.Harness;

/// <summary>A whole member without clients of its own on the in-memory network, at level memory: of a register group, or of a ring alone.</summary>
internal sealed class PlainResident : ITurnHandler, IEventLog, IRandomSource
{
    private Prng _chance;

    public PlainResident(InMemoryNetwork network, byte id, IEnumerable<byte> listed, GroupProtocol protocol, IMemberKind kind)
    {
        _chance = new Prng(id);
        Id = new ReplicaId(id);
        Endpoint = network.Open($"m{id}:1", this);
        Member = new Member(
            new MemberOptions
            {
                Self = Id,
                Members = [.. listed.Select(static i => (new ReplicaId(i), $"m{i}:1"))],
                PeerAddress = $"m{id}:1",
                CheckInvariants = true,
                Protocol = protocol,
                Storage = new StorageOptions
                {
                    DataDirectory = "nowhere",
                    Self = Id,
                    Level = StorageLevel.Memory,
                    HasUnreplicatedRecords = protocol.Name == Registers.RegisterMember.Protocol,
                },
            },
            new Simulation.SimDisk(id),
            Endpoint,
            this,
            this,
            kind
        );
        Member.Start(network.Now);
    }

    public ReplicaId Id { get; }
    public NetworkEndpoint Endpoint { get; }
    public Member Member { get; }
    public List<string> Notes { get; } = [];

    public void BeginTurn(Instant now) => Member.BeginTurn(now);

    public void Poll(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, int level, string text) => Notes.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_chance.Next();
    }
}
