using Quorate.Runtime.Groups;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Forwards authorized reconfig requests to the leader, and executes them there (zookeeper.md §2.8). The leader checks the version and
/// proposes an entry in the same turn, and only while no other change is pending. It keeps no state between the entries of a request.
/// </summary>
internal sealed class Reconfigurer(
    Partition root,
    PeerView peers,
    RulesMonitor rules,
    MemberDrains? drains,
    ForwardedRequests<ReconfigResult> requests
)
{
    /// <summary>The time for which a server that waits to join counts as connected. It announces itself ten times per second.</summary>
    private const long JoinerMicros = 1_000_000;

    private readonly Dictionary<ReplicaId, long> _announced = [];

    /// <summary>Records a bootstrap frame. An unlisted server is not dialed, so nothing else shows that it is running.</summary>
    public void OnAnnounced(ReplicaId peer, Instant now) => _announced[peer] = now.Micros;

    public ReconfigPlan Plan(ReconfigRequest request) => new(request, root.Sessions.Configuration, root.Sessions.ConfigurationIndex);

    /// <summary>Sends a request to the leader. The answer is called at most once, and never if a frame is lost.</summary>
    /// <returns>The number for <see cref="Forget"/>.</returns>
    public ulong Send(ReconfigRequest request, Action<ReconfigResult> answer)
    {
        var leader = root.Status.Leader;
        var number = requests.NextNumber();
        if (rules.Validate(Since.Reconfig) is { } older)
            answer(new(ReconfigOutcome.Unsupported, older));
        else if (leader == peers.Self)
            Execute(request, leader, answer);
        else if (leader.IsNone || !requests.TrySend(leader, number, request.Write, answer))
            answer(new(ReconfigOutcome.Busy, "the leader is not reachable"));
        return number;
    }

    public void Forget(ulong number) => requests.Forget(number);

    /// <summary>Handles a request or an answer. Returns false if the frame is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        var (number, isAnswer) = ForwardedRequests<ReconfigResult>.ReadHeader(ref r);
        if (isAnswer)
        {
            var result = new ReconfigResult((ReconfigOutcome)r.Byte(), r.Text(), ClusterConfiguration.Decode(r.Sized()), new(r.Byte()));
            if (result.Configuration is null)
                r.Fail();
            if (r.Ok)
                requests.Complete(number, result);
            return r.Ok;
        }
        var request = ReconfigRequest.Read(ref r);
        if (r.Ok && root.Sessions.Configuration.Find(from) is not null)
            Execute(request, from, result => requests.Answer(from, number, w => Write(w, result)));
        return r.Ok;
    }

    private static void Write(ByteWriter w, ReconfigResult result)
    {
        w.Byte((byte)result.Outcome);
        w.Text(result.Reason);
        w.Sized((result.Configuration ?? ClusterConfiguration.None).Encode());
        w.Byte(result.Joiner.Value);
    }

    private void Execute(ReconfigRequest request, ReplicaId origin, Action<ReconfigResult> answer)
    {
        var plan = Plan(request);
        if (root.Membership.ValidateLeadership() is { } busy)
            answer(new(ReconfigOutcome.Busy, busy.Text));
        else if ((plan.Refusal ?? Validate(plan)) is { } refusal)
            answer(refusal);
        else if (plan.Joining.Length > 0 && (MustJoinFirst(plan) || KeepsRedundancyByJoiningFirst(plan)))
            Join(plan, answer);
        else if (Drain(plan) is { } draining)
            answer(draining);
        else if (plan.LosingVotes.Length > 1)
            Propose(plan, plan.StepFor(FirstToLoseVote(plan, origin)), answer);
        else
            Propose(plan, plan.Next, answer);
    }

    private ReconfigResult? Validate(ReconfigPlan plan)
    {
        if (rules.Validate(Since.Reconfig) is { } older)
            return new(ReconfigOutcome.Unsupported, older);
        bool losesVotes = plan.LosingVotes.Length > 0;
        bool HasJoined(ConfiguredMember m) => root.Sessions.Configuration.Find(m.Id) is { Returning: true };
        if (losesVotes && Array.Find(plan.Next.Members, m => HasJoined(m) && IsCatchingUp(m)) is { } joiner)
            return new(ReconfigOutcome.Busy, $"server.{ServerLine.Of(joiner).Id} is still catching up");
        var participants = Array.FindAll(plan.Next.Members, ReconfigPlan.IsParticipant);
        int connected = participants.Count(IsConnected);
        return 2 * connected > participants.Length || !(losesVotes || plan.Joining.Any(ReconfigPlan.IsParticipant))
            ? null
            : new(
                ReconfigOutcome.NoQuorum,
                $"only {connected} of the {participants.Length} new participants are connected to the leader; start the others first"
            );
    }

    /// <summary>Determines whether the new servers must take over votes or data before the others can leave.</summary>
    private bool MustJoinFirst(ReconfigPlan plan)
    {
        int connectedVoters = ConnectedVoters(plan.Next);
        bool areEnough = connectedVoters > 1 && 2 * connectedVoters > plan.Next.VoterCount;
        return plan.LosingVotes.Length > (areEnough ? 1 : 0) || plan.Leaving.Any(m => drains?.HoldsData(m.Id) == true);
    }

    /// <summary>Determines whether a running voter should stay, because no other could fail while a new server catches up.</summary>
    private bool KeepsRedundancyByJoiningFirst(ReconfigPlan plan)
    {
        var joined = plan.StepFor(plan.Joining);
        return 2 * (ConnectedVoters(plan.Next) - 1) <= plan.Next.VoterCount
            && plan.LosingVotes.Any(IsConnected)
            && plan.Joining.Any(IsCatchingUp)
            && (plan.Validate(joined) ?? root.Membership.ValidateAdditions(joined)) is null;
    }

    private int ConnectedVoters(ClusterConfiguration configuration) => configuration.Members.Count(m => m.Voter && IsConnected(m));

    private void Join(ReconfigPlan plan, Action<ReconfigResult> answer)
    {
        var joined = plan.StepFor(plan.Joining);
        if (plan.Validate(joined) is { } error)
            answer(new(ReconfigOutcome.Invalid, $"the new servers must join before the others leave, but {error}; remove a server first"));
        else
            Propose(plan, joined, answer);
    }

    /// <summary>Takes unreachable voters first, which keeps the quorum. The client's member is last, because it sends each step.</summary>
    private ConfiguredMember FirstToLoseVote(ReconfigPlan plan, ReplicaId origin) =>
        plan.LosingVotes.MinBy(m => (IsConnected(m), m.Id == origin, m.Id == peers.Self))!;

    private void Propose(ReconfigPlan plan, ClusterConfiguration next, Action<ReconfigResult> answer)
    {
        if (root.Membership.ValidateAdditions(next) is { } error)
        {
            answer(new(ReconfigOutcome.Invalid, error));
            return;
        }
        ReconfigResult committed =
            next == plan.Next
                ? new(ReconfigOutcome.Done, "", next, Array.Find(plan.Joining, IsCatchingUp)?.Id ?? ReplicaId.None)
                : new(ReconfigOutcome.Partial, "it needs further steps", next);
        root.Membership.Propose(next, (outcome, reason) => answer(
                outcome switch
                {
                    AnswerKind.Done => committed,
                    AnswerKind.Busy or AnswerKind.Redirect => new(ReconfigOutcome.Busy, reason ?? "the leader has changed"),
                    AnswerKind.Refused => new(ReconfigOutcome.Invalid, reason ?? "the protocol refused the change"),
                    _ => new(ReconfigOutcome.Unknown, reason ?? "the leader has changed"),
                }
            ));
    }

    /// <summary>Moves group replicas off the leaving members, one member at a time. Returns null if they hold none.</summary>
    private ReconfigResult? Drain(ReconfigPlan plan)
    {
        foreach (var leaving in plan.Leaving.Where(m => !IsConnected(m)).Concat(plan.Leaving.Where(IsConnected)))
            if (drains?.DrainForRemoval(leaving.Id) is { } reason)
                return new(reason.Kind == ChangeFailure.Draining ? ReconfigOutcome.Draining : ReconfigOutcome.Invalid, reason.Text);
        return null;
    }

    private bool IsCatchingUp(ConfiguredMember m) => m.Returning && IsConnected(m);

    private bool IsConnected(ConfiguredMember m) =>
        m.Id == peers.Self
        || (
            m.Voter
                ? peers.IsLinkedAsRecorded(m)
                : peers.IsLinked(m.Id) || (_announced.TryGetValue(m.Id, out long at) && root.Sessions.Now.Micros - at < JoinerMicros)
        );
}
