using Quorate.Runtime.Groups;

namespace Quorate.Runtime.Membership;

/// <summary>An operator's membership change. Only <see cref="MembershipChange.Voters"/> has several ids.</summary>
internal sealed record ChangeRequest(MembershipChange Change, byte[] Ids, string Address = "")
{
    public static ChangeRequest Read(ref ByteReader r) => new((MembershipChange)r.Byte(), r.Sized().ToArray(), r.Text());

    public void Write(ByteWriter w)
    {
        w.Byte((byte)Change);
        w.Sized(Ids);
        w.Text(Address);
    }
}

/// <summary>
/// Performs an operator's membership change at the leader, whichever member has authorized it. An answer is an error, or
/// <see langword="null"/> on success.
/// </summary>
internal sealed class ChangeForwarder(Partition root, RulesMonitor rules, MemberDrains? drains, ForwardedRequests<ChangeError?> requests)
{
    /// <summary>Sends the request to the leader. If that is impossible, this member refuses it.</summary>
    public void Submit(ChangeRequest request, Action<ChangeError?> answer)
    {
        var leader = root.Status.Leader;
        bool isFollower = !leader.IsNone && leader != root.Sessions.Self && !root.Status.OrdersRequests;
        ulong number = requests.NextNumber();
        if (!isFollower || !rules.HasAnnounced(leader, Since.ForwardedChanges) || !requests.TrySend(leader, number, request.Write, answer))
            Execute(request, answer);
    }

    public void OnLinkDown(ReplicaId peer) => requests.CompleteAllSentTo(peer, ChangeError.Unknown("the link to the leader was lost"));

    /// <summary>Handles a request or an answer. Returns false if the frame is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        var (number, isAnswer) = ForwardedRequests<ChangeError?>.ReadHeader(ref r);
        if (isAnswer)
        {
            var error = ChangeError.Read(ref r);
            if (r.Ok)
                requests.Complete(number, error);
            return r.Ok;
        }
        var request = ChangeRequest.Read(ref r);
        if (!r.Ok || request is not ({ Change: MembershipChange.Voters } or { Change: < MembershipChange.Voters, Ids.Length: 1 }))
            return false;
        if (root.Sessions.Configuration.Find(from) is null)
            Answer(from, number, ChangeError.NotInCluster);
        else
            Execute(request, error => Answer(from, number, error));
        return true;
    }

    /// <summary>
    /// Performs a change at this member. A member that holds group replicas is drained before it is removed, and the answer reports the
    /// progress.
    /// </summary>
    public void Execute(MembershipChange change, ReplicaId id, string address, Action<ChangeError?> answer)
    {
        if (change == MembershipChange.Remove && drains?.DrainForRemoval(id) is { } moving)
            answer(moving);
        else if (change == MembershipChange.Keep && drains is not null)
            drains.Keep(id, answer);
        else
            root.Membership.Change(change, id, address, answer);
    }

    private void Execute(ChangeRequest request, Action<ChangeError?> answer)
    {
        if (request.Change == MembershipChange.Voters)
            root.Membership.SetVoters(Array.ConvertAll(request.Ids, static id => new ReplicaId(id)), answer);
        else
            Execute(request.Change, new ReplicaId(request.Ids[0]), request.Address, answer);
    }

    private void Answer(ReplicaId to, ulong number, ChangeError? error) => requests.Answer(to, number, w => ChangeError.Write(w, error));
}
