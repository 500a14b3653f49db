using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Reads and watches. What must be newer than the state here waits for a read index, one for all that were read in one turn.
/// </summary>
internal sealed partial class TypedConnection
{
    private readonly WaitingReads _reads = new();
    private long _token, _synced, _askedIn = -1;

    private bool TakeRead(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (ClientFrame)r.Byte();
        long id = r.Int64(), zxid = kind == ClientFrame.Unwatch ? 0 : r.Int64();
        bool newest = kind == ClientFrame.Ask && r.Bool();
        if (r.Failed) return false;
        if (kind != ClientFrame.Unwatch && !MayRead(kind, id, r)) return true;
        // An Unwatch stays behind the Watch that it is about.
        bool waits = newest || zxid > _sessions.LastZxid || (kind == ClientFrame.Unwatch && !_reads.IsEmpty);
#if MUTANTS
        if (Mutants.On(Mutant.TypedReadOfOldState)) waits = false;
#endif
        if (!waits) return Answer(frame);
        if (_reads.Bytes + frame.Length > _shares.Limits.MaxParkedBytes && !_reads.IsEmpty && kind != ClientFrame.Unwatch)
            RefuseFrame(kind, id, AnswerCode.Busy, "too many reads of this client wait already");
        else if (ChargeWaiting(_reads.GrowthFor(frame.Length))) _reads.Add(Token(), frame);
        else if (kind == ClientFrame.Unwatch) HangUp(2, ClientMemory.InputFull); // it has no refusal
        else RefuseFrame(kind, id, AnswerCode.Busy, ClientMemory.InputFull);
        return true;
    }

    /// <summary>The read index that was asked for in this turn is good for all that is read in it.</summary>
    private long Token()
    {
        if (_askedIn == _shares.Turn && _token > _synced) return _token;
        _askedIn = _shares.Turn;
        return _token = _sessions.Sync(this);
    }

    public override void OnSynced(long token)
    {
        if (_stage != Stage.Open) return;
        _synced = token;
        BeginTurn();
#if MUTANTS
        if (!Mutants.On(Mutant.TypedReplyPassesChanges))
#endif
        _face.TellWhole();
        AnswerReads();
        Flush();
    }

    /// <summary>Those whose position is applied here, as far as this connection may go on now.</summary>
    private void AnswerReads()
    {
        while (TellLate() && _stage == Stage.Open && !_reads.IsEmpty && _reads.Token <= _synced && MayGoOn())
        {
            _turnRequests++;
            if (!Answer(_reads.Frame)) Reject(ClosingReasons.Undecodable, "");
            _reads.RemoveFirst(keepsBuffer: !_shares.Memory.IsInputScarce);
            if (_reads.IsEmpty) ChargeWaiting();
        }
    }

    /// <summary>False when the frame cannot be read.</summary>
    private bool Answer(ReadOnlySpan<byte> frame, long since = 0)
    {
        var r = new ByteReader(frame);
        var kind = (ClientFrame)r.Byte();
        long id = r.Int64();
        if (kind == ClientFrame.Unwatch) return r.AtEnd && Unwatch(id);
        long zxid = r.Int64();
        if (zxid > _sessions.LastZxid)
        {
            // All that was decided when it came is applied: it knows another history.
            Reject(ClosingReasons.Ahead,
                string.Create(s_plain, $" (it saw zxid 0x{zxid:x}, the last one here is 0x{_sessions.LastZxid:x})"));
            return true;
        }
        if (kind == ClientFrame.Watch) return Watch(id, ref r);
        if (kind == ClientFrame.Follow) return Follow(id, ref r);
        r.Bool();
        var question = r;
        var asked = (PrimitiveKind)question.Byte();
        if (asked == PeerLine.Kind) return AnswerOfPeers(id, ref question);
        if (asked == MessageLimits.Kind) return TakeMessage(id, ref question);
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Reply);
        Out.Int64(id);
        Out.Int64(_sessions.LastZxid);
        int code = Out.Length;
        _face.Space.Ask(r.Bytes(r.Remaining), Out, _readSince);
        if (Out.Array[code] == (byte)AnswerCode.Unconfirmed)
        {
            byte[] unconfirmed = Out.Written[(code + 1)..].ToArray();
            Out.Length = start;
            WaitForFence(ClientFrame.Ask, id, unconfirmed);
            return true;
        }
        if (Out.Array[code] == (byte)AnswerCode.Locked)
        {
            byte[] key = Out.Written[(code + 1)..].ToArray();
            Out.Length = start;
            WaitForLock(key, 0, frame, since != 0 ? since : _sessions.Now.Micros);
            return true;
        }
        EndFrame(start);
        return true;
    }
}
