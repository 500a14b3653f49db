using Quorate.Kernel.Typed;
using Quorate.Runtime.Faces;

namespace Quorate.Typed;

/// <summary>
/// Commands: numbered and forwarded in the turn that reads them, answered when they are applied. What cannot be taken is refused before it
/// gets a place in the member's stream, and nowhere else (sessions.md §4.4): it never takes effect.
/// </summary>
internal sealed partial class TypedConnection
{
    /// <summary>Commands whose answers the client has not confirmed. The members keep these answers.</summary>
    private const int MostUnconfirmed = 1024;

    private long _lastNumber;

    private bool TakeCommand(ref ByteReader r, ReadOnlySpan<byte> frame)
    {
        var request = _face.Request;
        request.Clear();
        request.Int32(SpaceRequest.MarkerOf(_face.Cluster.Rules.Level));
        request.Bytes(frame[1..]);
        long number = r.Int64(), confirmed = r.Int64();
        if (r.Failed || _isParting || number <= _lastNumber || confirmed >= number) return false;
        _lastNumber = number;
        if (WhyNot(request.Written, number - confirmed) is var (code, why))
        {
            if (_audited is not null && code != AnswerCode.Busy) Audit(request.Written, why);
            RefuseFrame(ClientFrame.Command, number, code, why);
            return true;
        }
        if (_audited is not null) Audit(request.Written, null);
        Spend(request.Length);
        _sessions.Write(this, request.Written);
        return true;
    }

    private (AnswerCode Code, string Reason)? WhyNot(ReadOnlySpan<byte> request, long unconfirmed)
    {
        if (!SpaceRequest.TryRead(request, out var command))
            return (AnswerCode.Invalid, $"a command needs a kind, a name of 1 to {SpaceRequest.MaxNameBytes} bytes and an operation");
        if (WhyMembersOnly(command) is { } refused) return (AnswerCode.NotAllowed, refused);
        if (WhyNoGroup(command) is { } outdated) return (AnswerCode.Invalid, outdated);
        command = ByGroup(command);
        if (_face.Users is not null && Lacks(command) is { } lacks) return (AnswerCode.NotAllowed, lacks);
        int most = _sessions.MaxRequestBytes;
        if (request.Length > most) return (AnswerCode.Invalid, $"a command may have {most} bytes, and this one has {request.Length}");
        if (unconfirmed > MostUnconfirmed) return (AnswerCode.Busy, $"{MostUnconfirmed} answers wait to be confirmed");
        if (!_sessions.HasRoom && RoomRules.NeedsRoom(command)) return (AnswerCode.NoRoom, "the disks of the members are full");
        return _sessions.WindowOpen ? null : (AnswerCode.Busy, "this member has as many commands under way as it can hold");
    }

    /// <summary>Nothing stands in front of a command: reads have a read index of their own.</summary>
    public override void BeforeApply()
    {
    }

    public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
    {
        if (_stage != Stage.Open) return;
        BeginTurn();
        if (result.IsEmpty)
        {
            SayClosing("");
            End();
            return;
        }
        var r = new ByteReader(result);
        long number = r.Int64();
        var answer = r.Bytes(r.Remaining);
        _audited?.End(answer[0] == (byte)AnswerCode.Done ? IAudit.Done : ((AnswerCode)answer[0]).ToString().ToLowerInvariant(), zxid);
        if ((AnswerCode)answer[0] == AnswerCode.Locked) WaitForLock(answer[1..], number, default, _sessions.Now.Micros);
        else if ((AnswerCode)answer[0] == AnswerCode.Busy)
        {
            RefuseFrame(ClientFrame.Command, number, AnswerCode.Busy, "the leader judged it over a state that did not come to be");
        }
        else
        {
            int start = TypedFrames.Begin(Out, (byte)MemberFrame.Answer);
            Out.Int64(number);
            Out.Int64(zxid);
            Out.Bytes(answer);
            EndFrame(start);
        }
        Flush();
    }
}
