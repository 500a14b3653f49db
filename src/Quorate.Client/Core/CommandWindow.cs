using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Sends commands so that each takes effect at most once (primitives.md §5). A command gets its number when it is first sent. After a
/// reconnect nothing is sent until the member's Welcome has reported the last number that took effect, and only commands with higher
/// numbers are sent again. A command that is sent in pieces gets its number after the last piece, so that the commands of locks can overtake
/// it (links.md §4).
/// </summary>
internal sealed class CommandWindow(SessionChannel channel, CallTimeouts timeouts)
{
    /// <summary>Writes that wait for the link less than this are not overtaken, so on a fast link all commands keep their order.</summary>
    private const long OvertakeAfterMicros = 200_000;

    private readonly Command?[] _inFlight = new Command?[ClientLimits.MaxOpenCommands];
    private readonly UnsentCommands _unsent = new();
    private long _firstInFlight = 1;
    private long _nextNumber = 1;

    /// <summary>The value of <see cref="AnsweredThrough"/> that was last sent to a member.</summary>
    private long _acknowledged;

    /// <summary>The command whose pieces are being sent. It precedes all of <see cref="_unsent"/>.</summary>
    private Command? _uploading;

    /// <summary>The time since which the link has been full, or <see cref="Instant.Never"/>.</summary>
    private long _fullSince = Instant.Never;

    /// <inheritdoc cref="UnsentCommands.Writes"/>
    public long Writes => _unsent.Writes;

    /// <summary>Gets the number up to which all answers have been received.</summary>
    public long AnsweredThrough => _firstInFlight - 1;

    /// <summary>Gets whether a command is queued and the window has a free slot for it.</summary>
    public bool CanSend => (_unsent.Count > 0 || _uploading is not null) && HasSlot;

    /// <summary>Gets whether no command is queued or in flight.</summary>
    public bool IsEmpty => _unsent.Count == 0 && _uploading is null && _firstInFlight == _nextNumber;

    private bool HasSlot => _nextNumber - _firstInFlight < ClientLimits.MaxOpenCommands;

    /// <summary>Gets whether the oldest queued command may be sent. The command of a lock needs no space in the link's window.</summary>
    private bool MaySendFirst =>
        _unsent.Count > 0
        && HasSlot
        && _uploading is null
        && (PacedFrames.IsLock(_unsent.First.Kind) ? channel.HasUrgentCapacity : channel.HasCapacity);

    /// <summary>Gets the time at which the client counts as idle and acknowledges its last answers.</summary>
    public long IdleAt { get; private set; } = Instant.Never;

    /// <summary>
    /// Submits a caller's command. It ends with its answer, with <see cref="Call.OnUnavailable"/> if it will never take effect, or with
    /// <see cref="Command.OnOutcomeUnknown"/>.
    /// </summary>
    public void Submit(Command command)
    {
        command.Number = 0;
        if (channel.IsClosed)
        {
            command.OnUnavailable("");
            return;
        }
        timeouts.Start(command);
        _unsent.Add(command); // its fence was held when it was called, so it goes ahead of that grant's release
    }

    /// <summary>Queues a command without starting a timeout, or refuses it if its fence has ended.</summary>
    public void Enqueue(Command command)
    {
        if (command.HasFenceEnded)
            Refuse(command, AnswerCode.Fenced, "");
        else
            _unsent.Add(command);
    }

    /// <summary>Drops the commands that were canceled while queued, so that they do not accumulate during an outage.</summary>
    public void DropAbandoned()
    {
        RequeueUpload();
        for (int left = _unsent.Count; left > 0; left--)
            if (_unsent.TakeFirst() is { IsWanted: true } command)
                _unsent.Add(command);
    }

    public void SendQueued()
    {
        while (MaySendFirst)
            Send(_unsent.TakeFirst());
        SendUrgent();
        if (IdleAt > channel.Now)
            return;
        IdleAt = Instant.Never;
        if (AnsweredThrough - _acknowledged > ClientLimits.MaxIdleAnswers)
            Enqueue(new Acknowledgment());
    }

    /// <summary>Sends further pieces, and submits their command after the last one. The pieces of a canceled command are discarded.</summary>
    public void ContinueUpload()
    {
        channel.SendPieces();
        if (_uploading is not { } command)
            return;
        bool isWanted = command.IsWanted;
        if (isWanted && (channel.Pacing!.HeldBytes > 0 || !HasSlot))
            return;
        channel.Pacing!.DropHeld();
        (_uploading, channel.IsUploading) = (null, false);
        if (isWanted)
            AssignNumber(command);
        var w = channel.Begin((ClientFrame)PacingFrame.Submit, out int frame);
        w.Int64(command.Number);
        w.Int64(AnsweredThrough);
        channel.Send(w, frame);
    }

    public void OnAnswer(long number, long zxid, AnswerCode code, ref ByteReader rest)
    {
        if (Take(number) is { } command)
            Complete(command, zxid, code, ref rest);
    }

    public void OnRefused(long number, AnswerCode code, string reason)
    {
        if (Take(number) is not { IsWanted: true } command)
            return;
        bool hasWaited = code == AnswerCode.Locked && reason.Length == 0;
        if (hasWaited && command.EndsAfterWait)
            Refuse(command, AnswerCode.No, "");
        else if (hasWaited || code == AnswerCode.Busy)
            Renumber(command);
        else
            Refuse(command, code, reason);
    }

    /// <summary>
    /// Reads the answers in a Welcome and queues or resends the remaining commands. Those can no longer take effect through an older
    /// connection, because the members reject it. If the session is being ended, they are sent in the next one.
    /// </summary>
    /// <returns><see langword="false"/> if the frame is malformed.</returns>
    public bool Reconcile(ByteReader r, long lastApplied, bool sessionContinues)
    {
        for (int left = r.Count(20); left > 0 && r.Ok; left--)
        {
            long number = r.Int64();
            long zxid = r.Int64();
            var answer = new ByteReader(r.Sized());
            var code = (AnswerCode)answer.Byte();
            bool hasAnswer = answer.Ok;
            Mutants.Swap(Mutant.UnansweredSentAnew, ref hasAnswer, false);
            if (hasAnswer)
                OnAnswer(number, zxid, code, ref answer);
        }
        if (r.Failed)
            return false;
        Mutants.Swap(Mutant.UnansweredSentAnew, ref lastApplied, long.MaxValue);
        List<Command> delayed = [];
        for (long number = _firstInFlight; number < _nextNumber; number++)
        {
            if (Slot(number) is not { } command)
                continue;
            bool isResent = number > lastApplied && sessionContinues && command is { IsWanted: true, HasFenceEnded: false };
            if (isResent && delayed.Count == 0 && channel.Pacing?.Fits(command.FrameBytes, channel.Now) != false)
                channel.Send(Encode(command, number, out int frame), frame);
            else if (isResent)
                delayed.Add(Take(number)!);
            else if (Take(number) is { IsWanted: true })
                Renumber(command); // it has no answer, so it never took effect
        }
        Prepend(delayed);

        // Refuse the commands whose fences ended while they waited for a connection.
        for (int left = _unsent.Count; left > 0; left--)
            if (_unsent.TakeFirst() is { IsWanted: true } command)
                Enqueue(command);
        return true;
    }

    /// <summary>Ends a command without an answer. Its outcome is unknown if it has been sent.</summary>
    public void Fail(Command command, string reason)
    {
        timeouts.Stop(command);
        if (command.Number == 0)
            command.OnUnavailable(reason);
        else
            command.OnOutcomeUnknown(reason);
    }

    /// <summary>Fails the commands in flight, whose outcome can no longer be determined, and restarts the numbering.</summary>
    public void OnSessionEnded()
    {
        FailInFlight("the session ended before a response was received");
        _firstInFlight = 1;
        _nextNumber = 1;
        _acknowledged = 0;
        IdleAt = Instant.Never;
    }

    public void OnLoginRefused(string reason)
    {
        for (long number = _firstInFlight; number < _nextNumber; number++)
            if (Slot(number) is { IsWanted: true, OutlastsRefusedLogin: false } sent)
                Fail(sent, reason);
        for (int left = _unsent.Count; left > 0; left--)
        {
            var command = _unsent.TakeFirst();
            if (command is { IsWanted: true, OutlastsRefusedLogin: true })
                _unsent.Add(command);
            else if (command.IsWanted)
                Fail(command, reason);
        }
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear()
    {
        Array.Clear(_inFlight);
        _unsent.Clear();
        _uploading = null;
        OnSessionEnded();
    }

    public void Close()
    {
        RequeueUpload();
        FailInFlight("the client was disposed before a response was received");
        while (_unsent.Count > 0)
            if (_unsent.TakeFirst() is { IsWanted: true } command)
                Fail(command, "");
    }

    private void FailInFlight(string reason)
    {
        for (long number = _firstInFlight; number < _nextNumber; number++)
            if (Take(number) is { IsWanted: true } command)
                Fail(command, reason);
    }

    /// <summary>Queues a command that is known to have had no effect. It will get a new number.</summary>
    private void Renumber(Command command)
    {
        command.Number = 0;
        Enqueue(command);
    }

    private void Complete(Command command, long version, AnswerCode code, ref ByteReader rest)
    {
        timeouts.Stop(command);
        command.Version = version;
        command.OnAnswer(code, ref rest);
    }

    private void Refuse(Command command, AnswerCode code, string reason)
    {
        var rest = Call.EncodeRefusal(reason);
        Complete(command, 0, code, ref rest);
    }

    /// <summary>Puts commands that never took effect back at the head of the queue. They will get new numbers.</summary>
    private void Prepend(List<Command> commands)
    {
        int later = _unsent.Count;
        foreach (var command in commands)
        {
            command.Number = 0;
            _unsent.Add(command);
        }
        for (; later > 0; later--)
            _unsent.Add(_unsent.TakeFirst());
    }

    private void RequeueUpload()
    {
        if (_uploading is { } command)
            Prepend([command]);
        _uploading = null;
    }

    /// <summary>Sends the urgent commands ahead of those that wait for a slow link.</summary>
    private void SendUrgent()
    {
        _fullSince = channel.HasCapacity ? Instant.Never : Math.Min(_fullSince, channel.Now);
        bool overtakes = _fullSince <= channel.Now - OvertakeAfterMicros;
        Mutants.Swap(Mutant.LockWaitsBehindUpload, ref overtakes, false);
        while (overtakes && _unsent.HasUrgent && HasSlot && channel.HasUrgentCapacity)
            Send(_unsent.TakeUrgent());
    }

    private void Send(Command command)
    {
        if (!command.IsWanted)
            return;
        if (channel.IsOutdated(command))
            Fail(command, "");
        else
            Transmit(command);
    }

    private void Transmit(Command command)
    {
        var w = Encode(command, _nextNumber, out int frame);
        if (w.Length - frame - sizeof(int) is > TypedFrames.MaxBytes and var bytes)
        {
            // A member would close the connection, and the retries of this command would block all later ones.
            w.Length = frame;
            Refuse(command, AnswerCode.Invalid, $"the request has {bytes} bytes, but a member accepts at most {TypedFrames.MaxBytes}");
        }
        else if (!PacedFrames.IsLock(command.Kind) && channel.TrySendInPieces(w, frame))
        {
            (_uploading, channel.IsUploading) = (command, true);
            ContinueUpload();
        }
        else
        {
            AssignNumber(command);
            channel.Send(w, frame);
        }
    }

    private void AssignNumber(Command command)
    {
        command.Number = _nextNumber++;
        Slot(command.Number) = command;
        command.OnNumbered();
    }

    private ByteWriter Encode(Command command, long number, out int frame)
    {
        _acknowledged = AnsweredThrough;
        IdleAt = channel.Now + ClientLimits.IdleMicros;
        var w = channel.Begin(ClientFrame.Command, out frame);
        w.Int64(number);
        w.Int64(_acknowledged);
        w.Byte((byte)command.Kind);
        w.Sized(command.Name);
        w.Byte(command.Operation);
        command.Write(w);
        command.FrameBytes = w.Length - frame;
        return w;
    }

    private ref Command? Slot(long number) => ref _inFlight[number & (ClientLimits.MaxOpenCommands - 1)];

    /// <summary>Removes a command from the window. Returns null if no command with that number is in flight.</summary>
    private Command? Take(long number)
    {
        if (number < _firstInFlight || number >= _nextNumber)
            return null;
        var command = Slot(number);
        Slot(number) = null;
        while (_firstInFlight < _nextNumber && Slot(_firstInFlight) is null)
            _firstInFlight++;
        return command;
    }

    /// <summary>An empty command that acknowledges the answers received, so that members need not keep them for an idle client.</summary>
    private sealed class Acknowledgment() : Command(PrimitiveKind.Session, [], 0)
    {
        internal override bool IsWanted => true;

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) { }
    }
}
