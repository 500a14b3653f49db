using Quorate.Protocols.Pbft;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Certified;

/// <summary>
/// The replicated state of a direct client: its key and the result of its last operation, so that a retry is answered without being
/// executed twice (pbft.md §5 N10). The result is empty if a read was too long to keep. Session is 0 if the session ended in slot EndedIn.
/// </summary>
internal sealed record DirectClient(PublicKey Key, long Session, long Sequence, byte[] Result, long EndedIn = 0);

/// <summary>An operation whose effect may take further turns. It has no answer if its client has no session.</summary>
internal sealed record DirectCall(ulong Origin, ClientOperation Asked, ByteWriter? Answer = null, long Number = 0);

/// <summary>
/// Executes the sessions and operations of direct clients as part of the certified state. Signatures are verified earlier, so everything
/// here is deterministic.
/// </summary>
internal sealed class DirectSessions
{
    /// <summary>
    /// Longer read results are not kept, because small requests could fill every member's state with them. A retry reads again
    /// (<see cref="Again"/>).
    /// </summary>
    private const int MaxKeptReadBytes = 4096;

    private readonly SessionHost _sessions;
    private readonly SortedDictionary<ulong, DirectClient> _clients = [];
    private readonly SortedDictionary<long, ulong> _bySession = [];
    private readonly Queue<(long Slot, ulong Origin)> _ended = [];
    private readonly ByteWriter _request = new(256);

    public DirectSessions(SessionHost sessions)
    {
        _sessions = sessions;
        sessions.Applier.SessionEnded = End;
    }

    public DirectClient? Find(ulong origin) => _clients.GetValueOrDefault(origin);

    /// <summary>Begins to apply an operation. Returns <see langword="null"/> if it is a duplicate or invalid.</summary>
    public DirectCall? Begin(Envelope envelope, long stamp)
    {
        ForgetEnded();
        if (
            ClientOperation.Read(envelope.Body) is not { Operation.Length: > 0 } asked
            || asked.Key.IsNone
            || asked.Key.Number != envelope.Origin
        )
            return null;
        var known = Find(envelope.Origin);
        if (known is not null && (known.Key != asked.Key || asked.Sequence <= known.Sequence))
            return null;
        var kind = (DirectKind)asked.Operation.Span[0];
        var what = asked.Operation.Span[1..];
        if (known is not { Session: not 0 } && kind == DirectKind.Open)
            known = Open(asked.Key, what, stamp);
        if (known is not { Session: not 0 })
            return new(envelope.Origin, asked);
        _sessions.TouchDirect(known.Session, stamp);
        var answer = DirectAnswer.Begin();
        return new(envelope.Origin, asked, answer, Do(kind, what, stamp, known, answer));
    }

    /// <summary>Records and returns the reply, once the operation is applied completely.</summary>
    public byte[] Complete(DirectCall call)
    {
        if (call.Answer is not { } answer)
            return NoSession(_sessions.AppliedIndex);
        var kind = (DirectKind)call.Asked.Operation.Span[0];
        if (kind == DirectKind.Write)
            answer.Bytes(_sessions.Applier.Slices.Result);
        byte[] result = DirectAnswer.End(answer, session: true, call.Number);
        var known = Find(call.Origin)!;
        _clients[call.Origin] = known with
        {
            Sequence = call.Asked.Sequence,
            Result = kind == DirectKind.Read && result.Length > MaxKeptReadBytes ? [] : result,
        };
        return kind == DirectKind.List ? ReadUnkept(known.Key, call.Asked) : result;
    }

    /// <summary>Creates the reply for a client that had no session in that slot.</summary>
    public static byte[] NoSession(long slot) => DirectAnswer.End(DirectAnswer.Begin(), session: false, slot);

    /// <summary>
    /// Returns the result of a retried operation. A read that was too long to keep is repeated on the current state, which is at least as
    /// new. Ordering it again would have to wait for the next checkpoint (<see cref="RequestQueues"/>), which an idle group never reaches.
    /// </summary>
    public byte[] Again(DirectClient known, in ClientOperation asked) =>
        known.Result.Length > 0 && !IsList(asked) ? known.Result : ReadUnkept(known.Key, asked);

    private static bool IsList(in ClientOperation asked) => (DirectKind)asked.Operation.Span[0] == DirectKind.List;

    /// <summary>Answers a read whose result is not part of the replicated state.</summary>
    private byte[] ReadUnkept(in PublicKey key, in ClientOperation asked)
    {
        var machine = (IDirectMachine)_sessions.Machine;
        var query = asked.Operation.Span[1..];
        var answer = DirectAnswer.Begin();
        if (IsList(asked))
            machine.ListChildren(key, query, answer);
        else
            machine.Answer(key, query, answer);
        return DirectAnswer.End(answer, session: true, machine.ChangedBy(query)); // equal at members with slightly different positions
    }

    /// <summary>
    /// Opens a session. The request must name a recent slot, and ended sessions are remembered for as long, so a signed open cannot be
    /// replayed. A client learns the slot from the refusal.
    /// </summary>
    private DirectClient? Open(in PublicKey key, ReadOnlySpan<byte> what, long stamp)
    {
        var r = new ByteReader(what);
        long near = r.Int64();
        int timeout = r.Int32();
        long age = _sessions.AppliedIndex - near;
        if (
            !r.Ok
            || !r.AtEnd
            || age is < 0 or > Limits.PbftOpenWithinSlots
            || _sessions.OpenDirect(timeout, stamp) is not (not 0 and var session)
        )
            return null;
        _bySession.Add(session, key.Number);
        return _clients[key.Number] = new DirectClient(key, session, 0, []);
    }

    private void ForgetEnded()
    {
        while (_ended.TryPeek(out var oldest) && _sessions.AppliedIndex - oldest.Slot > Limits.PbftOpenWithinSlots)
        {
            _ended.Dequeue();
            if (Find(oldest.Origin) is { Session: 0 } client && client.EndedIn == oldest.Slot)
                _clients.Remove(oldest.Origin);
        }
    }

    private long Do(DirectKind kind, ReadOnlySpan<byte> what, long stamp, DirectClient client, ByteWriter answer)
    {
        var machine = (IDirectMachine)_sessions.Machine;
        switch (kind)
        {
            case DirectKind.Write:
                _request.Clear();
                machine.BeginAnonymousRequest(_request);
                _request.Bytes(what);
                return _sessions.WriteDirect(client.Key, client.Session, _request.Written, stamp);
            case DirectKind.Read:
                machine.Answer(client.Key, what, answer);
                break;
            case DirectKind.Close:
                _sessions.Applier.CloseSession(client.Session, null);
                break;
            default:
                return client.Session;
        }
        return _sessions.Table.Zxid;
    }

    /// <summary>
    /// Answers an unordered read, or returns <see langword="null"/> if the result is not public and the read must be ordered. The number is
    /// that of the last transaction that changed the data, so matching replies come from the same version and not merely from equal values.
    /// </summary>
    public byte[]? Read(ReadOnlySpan<byte> operation)
    {
        if (operation.IsEmpty || (DirectKind)operation[0] != DirectKind.Read)
            return null;
        var machine = (IDirectMachine)_sessions.Machine;
        long number = machine.ChangedBy(operation[1..]);
        if (number == 0)
            return null;
        var answer = DirectAnswer.Begin();
        machine.Answer(default, operation[1..], answer);
        return DirectAnswer.End(answer, session: true, number);
    }

    private void End(long session)
    {
        if (!_bySession.Remove(session, out ulong origin))
            return;
        _clients[origin] = _clients[origin] with { Session = 0, EndedIn = _sessions.AppliedIndex };
        _ended.Enqueue((_sessions.AppliedIndex, origin));
    }

    public void Write(ByteWriter w)
    {
        w.Int32(_clients.Count);
        foreach (var c in _clients.Values)
        {
            w.Bytes(c.Key.ToBytes());
            w.Int64(c.Session);
            w.Int64(c.Sequence);
            w.Int64(c.EndedIn);
            w.Sized(c.Result);
        }
    }

    /// <summary>Replaces the state. Returns false if the bytes are malformed.</summary>
    public bool Restore(ReadOnlySpan<byte> bytes)
    {
        _clients.Clear();
        _bySession.Clear();
        _ended.Clear();
        var r = new ByteReader(bytes);
        for (int left = r.Count(PublicKey.Bytes + 8 + 8 + 8 + 4); left > 0 && r.Ok; left--)
        {
            var point = r.Bytes(PublicKey.Bytes);
            if (r.Failed)
                return false;
            var session = r.Int64();
            var sequence = r.Int64();
            var ended = r.Int64();
            var client = new DirectClient(PublicKey.Of(point), session, sequence, r.Sized().ToArray(), ended);
            _clients[client.Key.Number] = client;
            if (session != 0)
                _bySession[session] = client.Key.Number;
        }
        foreach (var (origin, client) in _clients.Where(static c => c.Value.Session == 0).OrderBy(static c => c.Value.EndedIn))
            _ended.Enqueue((client.EndedIn, origin));
        return r.Ok && r.AtEnd;
    }
}
