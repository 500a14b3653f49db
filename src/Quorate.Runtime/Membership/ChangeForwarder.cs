using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>An operator's membership change. Only <see cref="MembershipChange.Voters"/> has several ids.</summary>
internal sealed record ChangeRequest(MembershipChange Change, byte[] Ids, string Address = "");

/// <summary>
/// Performs an operator's membership change at the leader, whichever member has authorized it. An answer is an error, or
/// <see langword="null"/> on success.
/// </summary>
internal sealed class ChangeForwarder(Member member)
{
    private readonly List<(ulong Number, ReplicaId Leader, Action<ChangeError?> Answer)> _sent = [];
    private ulong _lastNumber = PeerFacts.NonceOf(member.Now); // an answer to an earlier process must match no request

    /// <summary>Sends the request to the leader. If that is impossible, this member refuses it.</summary>
    public void Submit(ChangeRequest request, Action<ChangeError?> answer)
    {
        var leader = member.Status.Leader;
        bool isFollower = !leader.IsNone && leader != member.Options.Self && !member.Status.OrdersRequests;
        ulong number = unchecked(++_lastNumber);
        if (
            !isFollower
            || !member.Rules.HasAnnounced(leader, Since.ForwardedChanges)
            || Begin(leader, number, isAnswer: false) is not { } w
        )
        {
            Execute(request, answer);
            return;
        }
        w.Byte((byte)request.Change);
        w.Sized(request.Ids);
        w.Text(request.Address);
        member.Mesh.End(leader);
        _sent.Add((number, leader, answer));
    }

    public void OnLinkDown(ReplicaId peer)
    {
        foreach (var (number, _, _) in _sent.FindAll(sent => sent.Leader == peer))
            Complete(number, ChangeError.Unknown("the link to the leader was lost"));
    }

    /// <summary>Handles a request or an answer. Returns false if the frame is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        ulong number = r.UInt64();
        if (r.Bool())
        {
            var error = ChangeError.Read(ref r);
            if (r.Ok)
                Complete(number, error);
            return r.Ok;
        }
        var request = new ChangeRequest((MembershipChange)r.Byte(), r.Sized().ToArray(), r.Text());
        if (!r.Ok || request is not ({ Change: MembershipChange.Voters } or { Change: < MembershipChange.Voters, Ids.Length: 1 }))
            return false;
        if (member.Sessions.Configuration.Find(from) is null)
            Answer(from, number, ChangeError.NotInCluster);
        else
            Execute(request, error => Answer(from, number, error));
        return true;
    }

    private void Execute(ChangeRequest request, Action<ChangeError?> answer)
    {
        if (request.Change == MembershipChange.Voters)
            member.Membership.SetVoters(Array.ConvertAll(request.Ids, static id => new ReplicaId(id)), answer);
        else
            member.Change(request.Change, new ReplicaId(request.Ids[0]), request.Address, answer);
    }

    private void Answer(ReplicaId to, ulong number, ChangeError? error)
    {
        if (Begin(to, number, isAnswer: true) is not { } w)
            return;
        ChangeError.Write(w, error);
        member.Mesh.End(to);
    }

    private void Complete(ulong number, ChangeError? error)
    {
        if (_sent.FindIndex(sent => sent.Number == number) is not (>= 0 and var at))
            return;
        var answer = _sent[at].Answer;
        _sent.RemoveAt(at);
        answer(error);
    }

    private ByteWriter? Begin(ReplicaId to, ulong number, bool isAnswer)
    {
        var w = member.Mesh.Begin(to, FrameKind.Changes);
        w?.UInt64(number);
        w?.Bool(isAnswer);
        return w;
    }
}
