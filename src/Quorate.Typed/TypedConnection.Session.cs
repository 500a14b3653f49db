using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>The session: greeting, pings, farewell (primitives.md §5).</summary>
internal sealed partial class TypedConnection
{
    /// <summary>Bytes: everything that a greeting holds, and a name for people.</summary>
    private const int LongestHello = 1024;

    /// <summary>Pings of one connection that wait for the leader. A client sends the next when one is answered.</summary>
    private const int MostPings = 64;

    private readonly Queue<long> _pings = new();
    private long _confirmed;
    private bool _isParting;

    private bool TakeHello(ref ByteReader r)
    {
        ushort version = r.UInt16();
        if (r.Ok && version != TypedFrames.Version)
        {
            Turn(Verdict.OtherVersion, 2, ClosingReasons.OtherVersion, $": {version}, and this member speaks {TypedFrames.Version}");
            return true;
        }
        long session = r.Int64();
        var password = r.Bytes(16);
        int timeout = r.Int32();
        _confirmed = r.Int64();
        r.Sized(); // the name: for people who look at a record of the connection
        if (r.Failed || !r.AtEnd || timeout <= 0) return false;
        if (!_sessions.Serving) Turn(Verdict.NotServing, 1, _sessions.NotServingReason);
        else if (session == 0 && !_sessions.TakesClients) Turn(Verdict.NotServing, 2, ClosingReasons.NoRoom);
        else if (_access.Authenticate() is { } nobody) Turn(Verdict.NotAllowed, 2, ClosingReasons.NoUser, nobody);
        else if (session != 0 && !_access.MayResume(_face.Space, session)) RefuseResumption();
        else if (WhyNotYet is { } why) Turn(Verdict.NotYet, 2, ClosingReasons.NotYet, ": " + why);
        else if (session == 0 && _sessions.RefuseSession(this, _shares.Limits.Negotiate(timeout), IsOperator) is { } full)
            Turn(Verdict.NotServing, 2, full);
        if (_stage == Stage.Gone) return true;
        _stage = Stage.Handshaking;
        _access.AuditIn(_face.Cluster.Fences?.GroupOf(_sessions));
        _timeout = _shares.Limits.Negotiate(timeout);
        if (session == 0) _sessions.Open(this, _timeout);
        else _sessions.Attach(this, session, password, KeepsTimeout); // its client counts the one that it was given first
        return true;
    }

    private bool IsOperator => ClientAddress.IsLocal(Address) || _access.ManagesEverything;

#if MUTANTS
    private int KeepsTimeout => Mutants.On(Mutant.TypedTimeoutOfMember) ? _timeout : 0;
#else
    private const int KeepsTimeout = 0;
#endif

    /// <summary>The greeting is answered with a verdict, and the connection ends.</summary>
    private void Turn(Verdict verdict, int level, string reason, string detail = "")
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Welcome);
        Out.Byte((byte)verdict);
        Out.Text(reason + detail);
        ClusterIds.Write(Out, _face.Cluster.Id);
        EndFrame(start);
        Refuse(level, reason, detail);
    }

    /// <summary>At this verdict a client gives up what it holds and begins a new session. The old one expires.</summary>
    private void RefuseResumption() => Turn(Verdict.WrongPassword, 2, ClosingReasons.NeedsLogin);

    private string? WhyNotYet
    {
        get
        {
#if MUTANTS
            if (Mutants.On(Mutant.TypedBeforeAllKnow)) return null;
#endif
            return _face.Space.WasUsed ? null : _face.Cluster.WhyNotYet;
        }
    }

    /// <summary>
    /// What the state says at this position of the log holds for everything that the client sent before: what was not done by now comes too
    /// late, since its session is attached here (sessions.md §2.2).
    /// </summary>
    public override void OnHandshake(in HandshakeResult result)
    {
        if (_stage != Stage.Handshaking) return;
        BeginTurn();
        if (result.Verdict != HandshakeVerdict.Attached)
        {
            bool wrong = result.Verdict == HandshakeVerdict.WrongPassword;
            if (wrong) Turn(Verdict.WrongPassword, 1, ClosingReasons.WrongPassword);
            else Turn(Verdict.UnknownSession, 1, ClosingReasons.UnknownSession);
            return;
        }
        if (!_access.MayResume(_face.Space, result.Session)) // this member may have been behind at the greeting
        {
            RefuseResumption();
            return;
        }
        _stage = Stage.Open;
        _sessionId = result.Session;
        _timeout = result.TimeoutMillis;
        _lastNumber = _face.Space.LastNumberOf(_sessionId);
#if MUTANTS
        if (Mutants.On(Mutant.TypedNumberUnknown)) _lastNumber = 0;
#endif
        ChargeKeptResponses();
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Welcome);
        Out.Byte((byte)Verdict.Welcome);
        Out.Text("");
        Out.Int64(_sessionId);
        Out.Bytes(result.Password);
        Out.Int32(_timeout);
        Out.Int64(result.Zxid);
        Out.Int64(_lastNumber);
        WriteUnconfirmed();
        Out.Text(_face.Cluster.ClientAddresses(IsSecure));
        ClusterIds.Write(Out, _face.Cluster.Id);
        EndFrame(start);
        Flush();
        if (_hold != Hold.None) Release(Hold.Handshake);
    }

    private bool TakePing(ref ByteReader r)
    {
        long id = r.Int64();
        if (r.Failed || !r.AtEnd) return false;
        if (_pings.Count == MostPings)
        {
            RefuseFrame(ClientFrame.Ping, id, AnswerCode.Busy, "the pings before it are not answered yet");
            return true;
        }
        _pings.Enqueue(id);
        _sessions.Ping(this);
        return true;
    }

    public override void OnKept(long token)
    {
        if (_stage != Stage.Open || !_pings.TryDequeue(out long id)) return;
        BeginTurn();
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Pong);
        Out.Int64(id);
        EndFrame(start);
        Flush();
    }

    private bool TakeBye(ref ByteReader r)
    {
        if (_isParting || !r.AtEnd) return false;
        _isParting = true;
        _sessions.CloseSession(this);
        return true;
    }
}
