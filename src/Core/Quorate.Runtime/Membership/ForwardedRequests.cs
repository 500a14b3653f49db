using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Numbers the requests that a member forwards to its leader, and matches the answers to them. Its owner decides about retries.
/// <code>
/// header: UInt64 the number of the request; Bool whether the frame is the answer
/// </code>
/// </summary>
internal sealed class ForwardedRequests<TResult>(Mesh mesh, FrameKind kind, Instant start)
{
    private readonly List<(ulong Number, ReplicaId Leader, Action<TResult> Answer)> _pending = [];
    private ulong _lastNumber = PeerFacts.NonceOf(start); // an answer to an earlier process must match no request

    public static (ulong Number, bool IsAnswer) ReadHeader(ref ByteReader r) => (r.UInt64(), r.Bool());

    public ulong NextNumber() => unchecked(++_lastNumber);

    /// <summary>Sends a request and keeps its callback. Returns false if the link to the leader is down or full.</summary>
    public bool TrySend(ReplicaId leader, ulong number, Action<ByteWriter> write, Action<TResult> answer)
    {
        if (!TryWrite(leader, number, isAnswer: false, write))
            return false;
        _pending.Add((number, leader, answer));
        return true;
    }

    /// <summary>Sends the answer to another member's request. It is dropped if the link is down or full.</summary>
    public void Answer(ReplicaId to, ulong number, Action<ByteWriter> write) => TryWrite(to, number, isAnswer: true, write);

    /// <summary>Passes the result to the callback of a request, if that is still pending.</summary>
    public void Complete(ulong number, TResult result)
    {
        var answer = _pending.Find(request => request.Number == number).Answer;
        Forget(number);
        answer?.Invoke(result);
    }

    public void CompleteAllSentTo(ReplicaId leader, TResult result)
    {
        foreach (var (number, _, _) in _pending.FindAll(request => request.Leader == leader))
            Complete(number, result);
    }

    public void Forget(ulong number) => _pending.RemoveAll(request => request.Number == number);

    private bool TryWrite(ReplicaId to, ulong number, bool isAnswer, Action<ByteWriter> write)
    {
        if (mesh.Begin(to, kind) is not { } w)
            return false;
        w.UInt64(number);
        w.Bool(isAnswer);
        write(w);
        mesh.End(to);
        return true;
    }
}
