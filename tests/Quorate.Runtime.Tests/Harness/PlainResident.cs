using Quorate.Storage;

namespace Quorate.Runtime.Tests.Harness;

/// <summary>A whole member without clients of its own over the street, at level memory: of a register group, or of a ring alone.</summary>
internal sealed class PlainResident : IResident, IEventLog, IRandomSource
{
    private Prng _chance;

    public PlainResident(Street street, byte id, IEnumerable<byte> listed, GroupProtocol protocol, IMemberKind kind)
    {
        _chance = new Prng(id);
        Id = new ReplicaId(id);
        Door = street.Open($"m{id}:1", this);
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
            Door,
            this,
            this,
            kind
        );
        Member.Start(street.Now);
    }

    public ReplicaId Id { get; }
    public Door Door { get; }
    public Member Member { get; }
    public List<string> Notes { get; } = [];

    public void BeginTurn(Instant now) => Member.BeginTurn(now);

    public void Pump(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, int level, string text) => Notes.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_chance.Next();
    }
}
