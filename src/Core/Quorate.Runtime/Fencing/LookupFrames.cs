using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Fencing;

internal enum LookupFrameType : byte
{
    Query = 1,
    Answer = 2,
}

/// <summary>The start of a frame with which members look something up in each other's replicas.</summary>
/// <param name="Run">The run of the requester, whose ids start again in each process.</param>
internal readonly record struct LookupHeader(LookupFrameType Type, ulong Run, long Id)
{
    public static LookupHeader Read(ref ByteReader r) => new((LookupFrameType)r.Byte(), r.UInt64(), r.Int64());
}

/// <summary>Writes the headers of one kind of lookup. No frame begins if its link is down or full.</summary>
internal sealed class LookupFrames(Mesh mesh, FrameKind kind, IdentityFile own)
{
    public ByteWriter? BeginQuery(ReplicaId to, long id) => Begin(to, new(LookupFrameType.Query, own.Run, id));

    public ByteWriter? BeginAnswer(ReplicaId to, LookupHeader query) => Begin(to, query with { Type = LookupFrameType.Answer });

    public void End(ReplicaId to) => mesh.End(to);

    public bool IsForThisRun(LookupHeader answer) => answer.Run == own.Run;

    private ByteWriter? Begin(ReplicaId to, LookupHeader header)
    {
        var w = mesh.Begin(to, kind);
        w?.Byte((byte)header.Type);
        w?.UInt64(header.Run);
        w?.Int64(header.Id);
        return w;
    }
}
