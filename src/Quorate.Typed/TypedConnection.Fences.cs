using Quorate.Runtime.Memory;
using Quorate.Typed.Fencing;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Connects <see cref="FenceWaits"/> to this connection.</summary>
internal sealed partial class TypedConnection : IFencedClient
{
    /// <summary>The memory of a request that waits for a fence of its own with the longest name.</summary>
    private const int FenceWaitBytes = 3 * 1024;

    private FenceWaits? _fenceWaits;
    private int _fenceBytes;

    private FenceWaits UnconfirmedFences => _fenceWaits ??= new FenceWaits(this, _sessions, _face.Cluster);

    bool IFencedClient.IsOpen => _stage == Stage.Open && !_isParting;

    int IFencedClient.TimeoutMillis => _timeout;

    void IFencedClient.Submit(ReadOnlySpan<byte> request) => _sessions.Write(this, request);

    void IFencedClient.Answer(ClientFrame frame, long id, long version, AnswerCode code, int part)
    {
        if (frame == ClientFrame.Command) _access.AuditPostponed(id, code, version);
        EndFenceWait();
        int start = TypedFrames.Begin(Out, (byte)(frame == ClientFrame.Command ? MemberFrame.Answer : MemberFrame.Reply));
        Out.Int64(id);
        Out.Int64(version);
        if (part >= 0)
        {
            Out.Byte((byte)AnswerCode.No);
            Out.Int32(part);
        }
        Out.Byte((byte)code);
        EndFrame(start);
        Flush();
    }

    void IFencedClient.Refuse(ClientFrame frame, long id, AnswerCode code, string reason)
    {
        if (frame == ClientFrame.Command) _access.AuditPostponed(id, code, 0, reason);
        EndFenceWait();
        BeginTurn();
        RefuseFrame(frame, id, code, reason);
        Flush();
    }

    /// <summary>Charges the request until it is answered or refused.</summary>
    private void WaitForFence(ClientFrame frame, long id, ReadOnlySpan<byte> answer)
    {
        _fenceBytes += FenceWaitBytes;
        if (ChargeWaiting()) UnconfirmedFences.Add(frame, id, answer);
        else ((IFencedClient)this).Refuse(frame, id, AnswerCode.Busy, ClientMemory.InputFull);
    }

    private void EndFenceWait()
    {
        _fenceBytes -= FenceWaitBytes;
        ChargeWaiting();
    }
}
