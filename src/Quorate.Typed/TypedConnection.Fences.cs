using Quorate.Kernel.Typed;
using Quorate.Typed.Fencing;

namespace Quorate.Typed;

/// <summary>Connects <see cref="FenceWaits"/> to this connection.</summary>
internal sealed partial class TypedConnection : IFencedClient
{
    private FenceWaits? _fenceWaits;

    private FenceWaits UnconfirmedFences => _fenceWaits ??= new FenceWaits(this, _sessions, _face.Cluster);

    bool IFencedClient.IsOpen => _stage == Stage.Open && !_isParting;

    int IFencedClient.TimeoutMillis => _timeout;

    void IFencedClient.Submit(ReadOnlySpan<byte> request) => _sessions.Write(this, request);

    void IFencedClient.Answer(long number, long version, AnswerCode code)
    {
        _access.AuditPostponed(number, code, version);
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Answer);
        Out.Int64(number);
        Out.Int64(version);
        Out.Byte((byte)code);
        EndFrame(start);
        Flush();
    }

    void IFencedClient.Refuse(ClientFrame frame, long id, AnswerCode code, string reason)
    {
        if (frame == ClientFrame.Command) _access.AuditPostponed(id, code, 0, reason);
        BeginTurn();
        RefuseFrame(frame, id, code, reason);
        Flush();
    }
}
