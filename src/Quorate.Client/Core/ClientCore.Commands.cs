using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Commands: numbered when they are sent first, and each takes effect once. After a lost connection the member's Welcome says what became
/// of them: nothing new is sent before it, and only what stands above its number is sent again.
/// </summary>
internal sealed partial class ClientCore
{
    private readonly Command?[] _open = new Command?[ClientLimits.OpenCommands];
    private readonly Queue<Command> _unsent = [];
    private long _firstOpen = 1, _nextNumber = 1, _confirmed;
    private long _sendAt, _quietAt = Instant.Never;
    private int _busy;

    /// <summary>All answers up to this number have come.</summary>
    private long Confirmed => _firstOpen - 1;

    /// <summary>
    /// Sends a write. Its answer follows; or <see cref="Call.OnUnavailable"/>, and it never takes effect; or
    /// <see cref="Command.OnOutcomeUnknown"/>.
    /// </summary>
    public void Do(Command command)
    {
        command.Number = 0;
        if (_closing)
        {
            command.OnUnavailable("");
            return;
        }
        Await(command);
        _unsent.Enqueue(command); // its fence was held when it was called, so it goes ahead of that grant's release
    }

    private void Send(Command command)
    {
        if (command.IsFenceOver) Refuse(command, AnswerCode.Fenced, "");
        else _unsent.Enqueue(command);
    }

    /// <summary>Refuses the commands whose fences ended while they waited for a connection.</summary>
    private void RefuseFenced()
    {
        for (int left = _unsent.Count; left > 0; left--)
            if (_unsent.Dequeue() is { IsWanted: true } command) Send(command);
    }

    /// <summary>Drops the calls that ended while they waited for a connection, so that a long outage does not collect them.</summary>
    private void DropAbandoned()
    {
        _toAsk.Clear(); // the next connection asks everything again
        for (int left = _unsent.Count; left > 0; left--)
            if (_unsent.Dequeue() is { IsWanted: true } command) _unsent.Enqueue(command);
    }

    /// <summary>It is known not to have taken effect: it gets a new number.</summary>
    private void SendAnew(Command command)
    {
        command.Number = 0;
        Send(command);
    }

    private void Answer(Command command, long version, AnswerCode code, ref ByteReader rest)
    {
        AwaitNoMore(command);
        command.Version = version;
        command.OnAnswer(code, ref rest);
    }

    private void EndUnanswered(Command command, string reason)
    {
        AwaitNoMore(command);
        if (command.Number == 0) command.OnUnavailable(reason);
        else command.OnOutcomeUnknown(reason);
    }

    private void SendDue()
    {
        if (_sendAt > _now.Micros) return;
        SendQuestions();
        while (_unsent.Count > 0 && _nextNumber - _firstOpen < ClientLimits.OpenCommands && HasRoom)
        {
            var command = _unsent.Dequeue();
            if (!command.IsWanted) continue;
            if (IsOutdated(command))
            {
                EndUnanswered(command, "");
                continue;
            }
            command.Number = _nextNumber++;
            Slot(command.Number) = command;
            Write(command);
        }
        if (_quietAt > _now.Micros) return;
        _quietAt = Instant.Never;
        if (Confirmed - _confirmed > ClientLimits.QuietAnswers) Send(new Confirmation());
    }

    private long NextSend()
    {
        bool mayNumber = _nextNumber - _firstOpen < ClientLimits.OpenCommands; // else an answer brings the next turn
        if (!HasQuestions && (_unsent.Count == 0 || !mayNumber)) return _quietAt;
        return HasRoom ? Math.Max(_sendAt, _now.Micros) : _now.Micros + ClientLimits.FullMicros;
    }

    private bool HasRoom => _connection!.Unsent < ClientLimits.AheadBytes;

    private ref Command? Slot(long number) => ref _open[number & (ClientLimits.OpenCommands - 1)];

    private void Write(Command command)
    {
        _confirmed = Confirmed;
        _quietAt = _now.Micros + ClientLimits.QuietMicros;
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Command);
        w.Int64(command.Number);
        w.Int64(_confirmed);
        w.Byte((byte)command.Kind);
        w.Sized(command.Name);
        w.Byte(command.Operation);
        command.Write(w);
        if (w.Length - frame - sizeof(int) is > TypedFrames.MaxBytes and var bytes)
        {
            // A member would close the connection, and every later command would wait behind this one's repetitions.
            w.Length = frame;
            Take(command.Number);
            Refuse(command, AnswerCode.Invalid, $"the request has {bytes} bytes, and a member accepts at most {TypedFrames.MaxBytes}");
            return;
        }
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    /// <summary>The command of that number, which is open no more; null when it is not open.</summary>
    private Command? Take(long number)
    {
        if (number < _firstOpen || number >= _nextNumber) return null;
        var command = Slot(number);
        Slot(number) = null;
        while (_firstOpen < _nextNumber && Slot(_firstOpen) is null) _firstOpen++;
        return command;
    }

    private bool HearAnswer(ref ByteReader r)
    {
        long number = r.Int64(), zxid = r.Int64();
        var code = (AnswerCode)r.Byte();
        if (r.Failed) return false;
        See(zxid);
        _busy = _failures = 0; // it serves: if it breaks off now, there is no reason to wait before the next attempt
        if (Take(number) is { } command) Answer(command, zxid, code, ref r);
        return true;
    }

    /// <summary>
    /// The part of Welcome that says what became of the commands whose answers this client lacks. What was not done by then comes too
    /// late: its members take nothing more from an older connection. It is sent again, in the next session when this one is lost.
    /// </summary>
    private bool HearWhatBecame(ByteReader r, long last, bool goesOn)
    {
        for (int left = r.Count(20); left > 0 && r.Ok; left--)
        {
            long number = r.Int64(), zxid = r.Int64();
            var answer = new ByteReader(r.Sized());
            var code = (AnswerCode)answer.Byte();
            bool tells = answer.Ok;
            Mutants.Swap(Mutant.UnansweredSentAnew, ref tells, false);
            if (tells && Take(number) is { } command) Answer(command, zxid, code, ref answer);
        }
        if (r.Failed) return false;
        Mutants.Swap(Mutant.UnansweredSentAnew, ref last, long.MaxValue);
        for (long number = _firstOpen; number < _nextNumber; number++)
        {
            if (Slot(number) is not { } command) continue;
            if (number > last && goesOn && command is { IsWanted: true, IsFenceOver: false }) Write(command);
            else if (Take(number) is { IsWanted: true }) SendAnew(command); // passed over: it never was done
        }
        RefuseFenced();
        return true;
    }

    private bool HearRefused(ref ByteReader r)
    {
        var frame = (ClientFrame)r.Byte();
        long id = r.Int64();
        var code = (AnswerCode)r.Byte();
        string reason = r.Text();
        if (r.Failed) return false;
        if (code == AnswerCode.Busy) Pause();
        if (frame == ClientFrame.Command && Take(id) is { IsWanted: true } command)
        {
            if (code == AnswerCode.Busy || (code == AnswerCode.Locked && reason.Length == 0)) SendAnew(command);
            else Refuse(command, code, reason);
        }
        if (frame is ClientFrame.Ask or ClientFrame.Watch or ClientFrame.Follow) RefuseQuestion(id, code, reason);
        return true;
    }

    private void Refuse(Command command, AnswerCode code, string reason)
    {
        var text = new ByteWriter();
        text.Text(reason);
        var rest = new ByteReader(text.Written);
        Answer(command, 0, code, ref rest);
    }

    /// <summary>A member has too much to do: the next commands wait, longer each time.</summary>
    private void Pause()
    {
        long pause = Math.Min(ClientLimits.LongestPauseMicros, 10_000L << Math.Min(_busy++, 10));
        _sendAt = _now.Micros + pause / 2 + _prng.Below(pause / 2 + 1);
    }

    /// <summary>The session is over, and its numbers with it. What it leaves unanswered, nobody knows any more.</summary>
    private void LoseCommands()
    {
        for (long number = _firstOpen; number < _nextNumber; number++)
            if (Take(number) is { IsWanted: true } command) EndUnanswered(command, "the session ended before the answer came");
        (_firstOpen, _nextNumber, _confirmed, _quietAt) = (1, 1, 0, Instant.Never);
    }

    /// <summary>The client is closed: nobody waits for answers any more.</summary>
    private void EndCommands()
    {
        for (long number = _firstOpen; number < _nextNumber; number++)
            if (Take(number) is { IsWanted: true } command) EndUnanswered(command, "the client was disposed before the answer came");
        foreach (var command in _unsent)
            if (command.IsWanted) EndUnanswered(command, "");
        _unsent.Clear();
    }

    /// <summary>It only carries how far answers have come, so that members need not keep them for a quiet client.</summary>
    private sealed class Confirmation() : Command(PrimitiveKind.Session, [], 0)
    {
        internal override bool IsWanted => true;

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) { }
    }
}
