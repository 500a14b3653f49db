using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Forwards authorized reconfig requests to the leader, and executes them there (zookeeper.md §2.8). The leader checks the version and
/// proposes the change in one step, and only while no other change is pending.
/// </summary>
internal sealed class Reconfigurer(Member member)
{
    /// <summary>The time for which a server that waits to join counts as connected. It announces itself ten times per second.</summary>
    private const long JoinerMicros = 1_000_000;

    private readonly Dictionary<ulong, Action<ReconfigResult>> _sent = [];
    private readonly Dictionary<ReplicaId, long> _announced = [];
    private ulong _lastNumber = PeerFacts.NonceOf(member.Now); // an answer to an earlier process must match no request

    /// <summary>Records a bootstrap frame. An unlisted server is not dialed, so nothing else shows that it is running.</summary>
    public void OnAnnounced(ReplicaId peer) => _announced[peer] = member.Now.Micros;

    public ReconfigPlan Plan(ReconfigRequest request) => new(request, member.Sessions.Configuration, member.Sessions.ConfigurationIndex);

    /// <summary>Sends a request to the leader. The answer is called at most once, and never if a frame is lost.</summary>
    /// <returns>The number for <see cref="Forget"/>.</returns>
    public ulong Send(ReconfigRequest request, Action<ReconfigResult> answer)
    {
        var leader = member.Status.Leader;
        var number = unchecked(++_lastNumber);
        if (member.Rules.Validate(Since.Reconfig) is { } older)
            answer(new(ReconfigOutcome.Unsupported, older));
        else if (leader == member.Options.Self)
            Execute(request, answer);
        else if (leader.IsNone || Begin(leader, number, isAnswer: false) is not { } w)
            answer(new(ReconfigOutcome.Busy, "the leader is not reachable"));
        else
        {
            request.Write(w);
            member.Mesh.End(leader);
            _sent.Add(number, answer);
        }
        return number;
    }

    public void Forget(ulong number) => _sent.Remove(number);

    /// <summary>Handles a request or an answer. Returns false if the frame is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        ulong number = r.UInt64();
        if (r.Bool())
        {
            var result = new ReconfigResult((ReconfigOutcome)r.Byte(), r.Text(), ClusterConfiguration.Decode(r.Sized()), new(r.Byte()));
            if (result.Configuration is null)
                r.Fail();
            if (r.Ok && _sent.Remove(number, out var answer))
                answer(result);
            return r.Ok;
        }
        var request = ReconfigRequest.Read(ref r);
        if (r.Ok && member.Sessions.Configuration.Find(from) is not null)
            Execute(request, result => Answer(from, number, result));
        return r.Ok;
    }

    private ByteWriter? Begin(ReplicaId to, ulong number, bool isAnswer)
    {
        var w = member.Mesh.Begin(to, FrameKind.Reconfig);
        w?.UInt64(number);
        w?.Bool(isAnswer);
        return w;
    }

    private void Answer(ReplicaId to, ulong number, ReconfigResult result)
    {
        if (Begin(to, number, isAnswer: true) is not { } w)
            return;
        w.Byte((byte)result.Outcome);
        w.Text(result.Reason);
        w.Sized((result.Configuration ?? ClusterConfiguration.None).Encode());
        w.Byte(result.Joiner.Value);
        member.Mesh.End(to);
    }

    private void Execute(ReconfigRequest request, Action<ReconfigResult> answer)
    {
        var plan = Plan(request);
        var joiner = plan.Next.Find(plan.Changed) is { Returning: true } added && IsConnected(added) ? added.Id : ReplicaId.None;
        var done = new ReconfigResult(ReconfigOutcome.Done, "", plan.Next, joiner);
        if (member.Membership.ValidateLeadership() is { } busy)
            answer(new(ReconfigOutcome.Busy, busy.Text));
        else if ((plan.Refusal ?? Validate(plan) ?? Drain(plan)) is { } refusal)
            answer(refusal);
        else if (plan.Next == member.Sessions.Configuration)
            answer(done);
        else
            member.Membership.Propose(plan.Next, (outcome, reason) => answer(
                    outcome switch
                    {
                        AnswerKind.Done => done,
                        AnswerKind.Busy or AnswerKind.Redirect => new(ReconfigOutcome.Busy, reason ?? "the leader has changed"),
                        AnswerKind.Refused => new(ReconfigOutcome.Invalid, reason ?? "the protocol refused the change"),
                        _ => new(ReconfigOutcome.Unknown, reason ?? "the leader has changed"),
                    }
                ));
    }

    private ReconfigResult? Validate(ReconfigPlan plan)
    {
        if (member.Rules.Validate(Since.Reconfig) is { } older)
            return new(ReconfigOutcome.Unsupported, older);
        var before = member.Sessions.Configuration.Find(plan.Changed);
        var after = plan.Next.Find(plan.Changed);
        if (before is null && after is not null && member.Membership.Validate(MembershipChange.Add, after.Id, after.Address) is { } error)
            return new(ReconfigOutcome.Invalid, error.Text);
        bool losesVote = before is { Voter: true };
        if (losesVote && Array.Find(plan.Next.Members, m => m.Returning && IsConnected(m)) is { } joiner)
            return new(ReconfigOutcome.Busy, $"server.{ServerLine.Of(joiner).Id} is still catching up");
        if (!losesVote && after is not { Returning: true })
            return null;
        var participants = Array.FindAll(plan.Next.Members, static m => m.Voter || m.Returning);
        int connected = participants.Count(IsConnected);
        return 2 * connected > participants.Length
            ? null
            : new(
                ReconfigOutcome.NoQuorum,
                $"only {connected} of the {participants.Length} new participants are connected to the leader; start the others first"
            );
    }

    /// <summary>Moves group replicas off a leaving member. Returns null if it holds none.</summary>
    private ReconfigResult? Drain(ReconfigPlan plan)
    {
        if (plan.Changed.IsNone || plan.Next.Find(plan.Changed) is not null)
            return null;
        if (member.Groups?.Drains.DrainForRemoval(plan.Changed) is not { } reason)
            return null;
        return new(reason.Kind == ChangeFailure.Draining ? ReconfigOutcome.Draining : ReconfigOutcome.Invalid, reason.Text);
    }

    private bool IsConnected(ConfiguredMember m) =>
        m.Id == member.Options.Self
        || (
            m.Voter
                ? member.Mesh.IsUp(m.Id) && member.Linked.DirectoryOf(m.Id) == m.Directory
                : member.Mesh.IsUp(m.Id) || (_announced.TryGetValue(m.Id, out long at) && member.Now.Micros - at < JoinerMicros)
        );
}
