using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The session: greeting, pings, and when it is lost (primitives.md §5).</summary>
internal sealed partial class ClientCore
{
    private long _session, _timeoutMicros, _zxid;
    private ulong _passwordLow, _passwordHigh;
    private bool _isLost, _byeHeard, _closing;
    private long _proven, _helloAt, _pinged, _pingAt = Instant.Never, _ping;
    private bool _pingOpen;

    /// <summary>The session's id; 0 while there is none.</summary>
    public long Session => _session;

    /// <summary>
    /// Monotone microseconds from which on others may get what this session holds: one time-out from the sending of the last ping that was
    /// answered. It only grows while the session lives. Never while there is none, or none any more.
    /// </summary>
    public long LostAt => _session == 0 || _isLost ? Instant.Never : _proven + _timeoutMicros;

    /// <summary>The version of the newest thing that this client has seen.</summary>
    public long Zxid => _zxid;

    /// <summary>
    /// The session is over for its holder, whatever the members think of it. It is attached once more, to end it: kept alive, what it holds
    /// would be free for nobody. The next one begins after that.
    /// </summary>
    public void Lose(string reason)
    {
        if (_session == 0 || _isLost) return;
        _isLost = true;
        string trouble = Trouble.Length > 0 ? $" ({Trouble})" : "";
        _notes.Note(NoteKind.ClientLost, 2, $"the session is lost, and with it what it held: {reason}{trouble}");
        if (_stage == Stage.Serving) HangUp(reason);
        LosePlaces();
        LoseRegistrations();
    }

    private void SayHello()
    {
        _stage = Stage.Greeting;
        _helloAt = _now.Micros;
        var w = _connection!.Output;
        w.Bytes(_settings.Partition == 0 ? TypedFrames.Word : TypedFrames.PartitionWord);
        if (_settings.Partition != 0) w.Int32(_settings.Partition);
        if (_settings.User.Length > 0) LogIn(w);
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Hello);
        w.UInt16(TypedFrames.Version);
        w.Int64(_session);
        w.UInt64(_passwordLow);
        w.UInt64(_passwordHigh);
        w.Int32(_settings.SessionTimeoutMillis);
        w.Int64(Confirmed);
        w.Text(_settings.Name);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private void SayBye()
    {
        _stage = Stage.Parting;
        _byeHeard = false;
        _pingAt = Instant.Never;
        _giveUpAt = _now.Micros + Patience;
        var w = _connection!.Output;
        TypedFrames.End(w, TypedFrames.Begin(w, (byte)ClientFrame.Bye));
        _connection.Flush();
    }

    /// <summary>False when the frame cannot be read.</summary>
    private bool Hear(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (MemberFrame)r.Byte();
        if (kind == MemberFrame.Closing)
        {
            string reason = r.Text();
            _byeHeard = reason.Length == 0; // else the session goes on, whatever this client has said
            HangUp(reason);
            return true;
        }
#if MUTANTS
        if (_stage == Stage.Serving && Mutants.On(Mutant.LostCountsFromAnyAnswer)) _proven = _now.Micros;
#endif
        if (_stage == Stage.Greeting) return kind == MemberFrame.Welcome && HearWelcome(ref r);
        if (_stage == Stage.Parting) return true; // answers that crossed with Bye
        return kind switch
        {
            MemberFrame.Answer => HearAnswer(ref r),
            MemberFrame.Reply => HearReply(ref r),
            MemberFrame.Change => HearChange(ref r),
            MemberFrame.Refused => HearRefused(ref r),
            MemberFrame.Pong => HearPong(ref r),
            MemberFrame.Following => HearFollowing(ref r),
            MemberFrame.Event => HearEvent(ref r),
            _ => false,
        };
    }

    private bool HearWelcome(ref ByteReader r)
    {
        var verdict = (Verdict)r.Byte();
        string reason = r.Text();
        if (verdict != Verdict.Welcome)
        {
            ulong refusing = ClusterIds.Read(ref r);
            if (r.Ok && !TryLeaveOtherCluster(refusing, verdict)) NotWelcome(verdict, reason);
            return r.Ok;
        }
        long session = r.Int64();
        ulong low = r.UInt64(), high = r.UInt64();
        long timeout = r.Int32() * Instant.MicrosPerMilli;
        long zxid = r.Int64(), last = r.Int64();
        var answers = r;
        for (int left = r.Count(20); left > 0 && r.Ok; left--)
        {
            r.Bytes(2 * sizeof(long));
            r.Sized();
        }
        string addresses = r.Text();
        ulong cluster = ClusterIds.Read(ref r);
        if (r.Failed || timeout <= 0 || session == 0) return false;
        if (TryLeaveOtherCluster(cluster, verdict, zxid, addresses)) return true;
        if (_session != 0 && session != _session) return false;
        if (zxid < _zxid) OnStateWentBack(cluster);
        (_session, _passwordLow, _passwordHigh, _timeoutMicros) = (session, low, high, timeout);
        See(zxid);
        bool ends = _isLost || _closing;
        Mutants.Swap(Mutant.LostSessionKept, ref ends, _closing);
        if (ends)
        {
            if (!HearWhatBecame(answers, last, goesOn: false)) return false;
            SayBye();
            return true;
        }
        LearnAddresses(addresses, cluster);
        return BeginServing(answers, last);
    }

    private bool BeginServing(ByteReader answers, long last)
    {
        // The leader took this Hello after it was sent, as it does a ping.
        _proven = Math.Max(_proven, _helloAt);
        _stage = Stage.Serving;
        _silentSince = _giveUpAt = Instant.Never;
        _pingOpen = false;
        _pingAt = _proven + _timeoutMicros / 3;
        Trouble = Denied = "";
        if (!HearWhatBecame(answers, last, goesOn: true)) return false;
        long millis = _timeoutMicros / Instant.MicrosPerMilli;
        _notes.Note(NoteKind.ClientConnected, 1, $"connected to {Server}, session 0x{_session:x}, time-out {millis} ms");
        _connections++;
        SayPresence();
        AskAgain();
        _addresses?.Ask();
        Greet();
        return true;
    }

    private void NotWelcome(Verdict verdict, string reason)
    {
        if (verdict is Verdict.UnknownSession or Verdict.WrongPassword)
        {
            // The members ended it: it expired, or an operator closed it.
            Lose(reason.Length > 0 ? reason : "the members do not know the session any more");
            ForgetSession();
            HangUp("the session is over");
            (_failures, _dialAt) = (0, _now.Micros);
            return;
        }
        if (verdict == Verdict.Deleted)
        {
            EndDeleted("its group was deleted, or forgotten by its members");
            return;
        }
        if (verdict == Verdict.NotAllowed && reason != Denied)
            _notes.Note(NoteKind.ClientDisconnected, 2, $"{Server} refuses the login: {reason}");
        Denied = verdict == Verdict.NotAllowed ? reason : "";
        HangUp(reason.Length > 0 ? reason : verdict switch
        {
            Verdict.OtherVersion => $"it does not speak version {TypedFrames.Version} of the protocol: upgrade the older of the two",
            Verdict.NotYet => "some member of the cluster runs a release without typed primitives: upgrade all of them",
            _ => "it does not serve now",
        });
        if (Denied.Length > 0) EndWaiting(Denied);
    }

    /// <summary>
    /// Why the members do not let this client in; empty: they do, or none was asked. It tries on: somebody may mend that.
    /// </summary>
    public string Denied { get; private set; } = "";

    /// <summary>The group of its partition was deleted. It is closed, and whoever waited or held something was told.</summary>
    public bool IsDeleted { get; private set; }

    private void EndDeleted(string reason)
    {
        IsDeleted = true;
        Lose(reason);
        ForgetSession();
        Close();
    }

    private void LogIn(ByteWriter w)
    {
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Login);
        w.Text(_settings.User);
        w.Text(_settings.Password);
        TypedFrames.End(w, frame);
    }

    /// <summary>The members have ended it, or said that they do not know it.</summary>
    private void ForgetSession()
    {
        _session = 0;
        _passwordLow = _passwordHigh = 0;
        _isLost = false;
        _proven = 0;
        LoseCommands();
    }

    /// <summary>Pings now instead of at the next interval, so that a member that hangs is left sooner.</summary>
    public void CheckConnection()
    {
        if (_stage == Stage.Serving) Ping();
    }

    private void Ping()
    {
        if (_pingOpen) return;
        (_pingOpen, _pinged, _ping) = (true, _now.Micros, _ping + 1);
        (_pingAt, _giveUpAt) = (Instant.Never, _now.Micros + Patience);
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Ping);
        w.Int64(_ping);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private bool HearPong(ref ByteReader r)
    {
        if (r.Int64() != _ping || !_pingOpen) return r.Ok;
        _pingOpen = false;
        _failures = 0;
        _proven = _pinged;
        (_pingAt, _giveUpAt) = (_pinged + _timeoutMicros / 3, Instant.Never);
        return true;
    }

    private void See(long zxid) => _zxid = Math.Max(_zxid, zxid);
}
