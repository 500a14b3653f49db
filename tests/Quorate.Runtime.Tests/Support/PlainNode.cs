using Quorate.Storage;

namespace Quorate.Runtime.Tests.Support;

/// <summary>A complete member of a register group or a standalone ring, at the storage level "memory". It has no client port.</summary>
internal sealed class PlainNode : ITurnHandler, IEventLog, IRandomSource
{
    private Prng _random;

    public PlainNode(InMemoryNetwork network, byte id, IEnumerable<byte> listed, GroupProtocol protocol, IMemberKind kind)
    {
        _random = new Prng(id);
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
    public List<string> LogLines { get; } = [];

    public void BeginTurn(Instant now) => Member.BeginTurn(now);

    public void Poll(Instant now) => Member.Poll(now);

    public void Log(LogEvent kind, int level, string text) => LogLines.Add(text);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_random.Next();
    }
}
