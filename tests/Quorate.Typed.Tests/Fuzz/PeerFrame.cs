using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Simulation.Served;
using Quorate.Transport;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>Describes a frame in flight between two members of a <see cref="DamagedCluster"/>.</summary>
internal sealed record PeerFrame(SimMember From, SimMember To, FrameKind Kind, byte[] Body)
{
    /// <summary>Gets the kind, or the type of a session frame, such as "Bulk", "Report" or "Partition Report".</summary>
    public string Type
    {
        get
        {
            var r = new ByteReader(Body);
            var kind = Kind;
            if (kind == FrameKind.Partition)
            {
                r.Int32();
                kind = PeerFrames.ReadKind(ref r, out _);
            }
            string type = kind == FrameKind.Session ? ((SessionFrame)r.Byte()).ToString() : kind.ToString();
            return Kind == FrameKind.Partition ? "Partition " + type : type;
        }
    }

    /// <summary>Gets a value indicating whether it carries requests of its sender's clients.</summary>
    public bool HasRequests => Type is "Stream" or "Partition Stream";

    public bool IsOfProtocol => Type is "Protocol" or "Partition Protocol";

    /// <summary>Hands another body to the receiver, as if its mesh had read it.</summary>
    public void Deliver(byte[] body) => To.Member.OnFrame(new Sender(new ReplicaId((byte)From.Number), From.Directory), Kind, body);
}
