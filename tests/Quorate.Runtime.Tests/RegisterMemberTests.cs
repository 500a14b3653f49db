using System.Text;
using Quorate.Protocols.CasPaxos;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Registers;
using Quorate.Runtime.Tests.Support;
using Quorate.Simulation;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests complete members of a register group (docs/internals/protocols/caspaxos.md). The simulations in Quorate.Simulation/Cas check the
/// protocol's guarantees.
/// </summary>
public class RegisterMemberTests
{
    private readonly InMemoryNetwork _network = new();
    private readonly List<(PlainNode Node, RegisterMember Kind)> _all = [];

    private void Start(byte id, params byte[] listed)
    {
        var kind = new RegisterMember();
        _all.Add((new PlainNode(_network, id, listed, GroupProtocol.CasPaxos(new CasPaxosOptions()), kind), kind));
    }

    private void StartThree()
    {
        for (byte id = 1; id <= 3; id++)
            Start(id, 1, 2, 3);
        _network.Until(() => _all.TrueForAll(static m => m.Node.Member.Serving));
    }

    private PlainNode StartOn(SimDisk disk, byte id, string? address = null, byte[]? listed = null)
    {
        var kind = new RegisterMember();
        _all.Add(
            (new PlainNode(_network, id, listed ?? [1, 2, 3], GroupProtocol.CasPaxos(new CasPaxosOptions()), kind, disk, address), kind)
        );
        return _all[^1].Node;
    }

    /// <summary>Starts three members on disks, stops the third, and returns it after it has restarted on a copy of its disk.</summary>
    private PlainNode StartThreeAndCopyLast(out SimDisk copy, int missesWrite = 0)
    {
        for (byte id = 1; id <= 3; id++)
            StartOn(new SimDisk(id), id);
        _network.Until(() => _all.TrueForAll(static m => m.Node.Member.Serving));
        Ask(2, ChangeKind.Write, "copied");
        _all[2].Node.Endpoint.Kill();
        if (missesWrite > 0)
            _all[missesWrite - 1].Node.Endpoint.Kill();
        copy = _all[2].Node.Disk.Copy(7);
        var restarted = StartOn(_all[2].Node.Disk.Copy(8), 3);
        _network.Until(() => restarted.Member.Serving);
        Ask(3, ChangeKind.Write, "newer");
        return restarted;
    }

    /// <summary>Returns the answer of the member at that index, or null if the register does not exist.</summary>
    private string? Ask(int at, ChangeKind kind, string value = "")
    {
        (AnswerKind Kind, RegisterResult? Result)? answer = null;
        _all[at]
            .Kind.Registers.Change(
                new RegisterChange(kind, "key", Payload.Of(Encoding.UTF8.GetBytes(value))).Encode(),
                (answered, result) => answer = (answered, answered == AnswerKind.Value ? RegisterResult.Decode(result.Span) : null)
            );
        _network.Until(() => answer is not null);
        Assert.Equal(AnswerKind.Value, answer!.Value.Kind);
        return answer.Value.Result is { Outcome: RegisterOutcome.Done } done ? Encoding.UTF8.GetString(done.Value.Span) : null;
    }

    private string? Change(int at, MembershipChange change, byte id)
    {
        string? answer = "none";
        _all[at].Kind.Change(change, new ReplicaId(id), $"m{id}:1", a => answer = a?.Text);
        _network.Until(() => answer != "none");
        return answer;
    }

    [Fact]
    public void Every_member_reads_what_one_member_writes()
    {
        StartThree();
        for (int at = 0; at < 3; at++)
        {
            Ask(at, ChangeKind.Write, $"of {at}");
            for (int reader = 0; reader < 3; reader++)
                Assert.Equal($"of {at}", Ask(reader, ChangeKind.Read));
        }
    }

    /// <summary>After one member is killed, the others continue. After a second one is killed, the last one stops serving.</summary>
    [Fact]
    public void A_majority_serves_and_a_minority_does_not()
    {
        StartThree();
        _all[0].Node.Endpoint.Kill();
        Ask(1, ChangeKind.Write, "two are enough");
        Assert.True(_all[2].Node.Member.Serving);
        _all[1].Node.Endpoint.Kill();
        _network.Until(() => !_all[2].Node.Member.Serving);
    }

    /// <summary>
    /// A fourth member is added, and votes once it has caught up. Then the first member is removed, and stops participating.
    /// </summary>
    [Fact]
    public void Members_are_added_and_removed_through_epochs()
    {
        StartThree();
        Ask(0, ChangeKind.Write, "kept");
        Assert.Null(Change(0, MembershipChange.Add, 4));
        Start(4, 1, 2, 3, 4);
        _network.Until(() => _all[3].Kind.Group is { Votes: true } && _all[3].Node.Member.Serving);
        Assert.Equal("kept", Ask(3, ChangeKind.Read));
        Assert.Null(Change(1, MembershipChange.Remove, 1));
        _network.Until(() => _all[0].Kind.Group is { InactiveReason: not null } && !_all[0].Node.Member.Serving);
        Assert.Equal("kept", Ask(3, ChangeKind.Read));
        Assert.Contains("is already in the group", Change(1, MembershipChange.Add, 4), StringComparison.Ordinal);
    }

    [Fact]
    public void An_emptied_member_is_reported_and_not_ready_until_it_votes()
    {
        StartThreeAndCopyLast(out _).Endpoint.Kill();

        var emptied = StartOn(new SimDisk(12), 3).Member;

        _network.Until(() => emptied.Serving);
        Assert.False(emptied.HasCaughtUp);
        Assert.All([_all[0], _all[1], _all[^1]], static m => Assert.Equal([new ReplicaId(3)], m.Kind.WithoutVote));
        _network.Until(() => emptied.HasCaughtUp && _all[0].Kind.WithoutVote.Length == 0);
        Assert.True(_all[0].Kind.Configuration.IsVoter(new ReplicaId(3), emptied.Store.Identity.Directory));
    }

    [Fact]
    public void A_member_on_an_older_copy_is_suspended_and_discards_it()
    {
        StartThreeAndCopyLast(out var copy).Endpoint.Kill();

        var stale = StartOn(copy, 3).Member;

        _network.Until(() => stale.HasOlderCopy);
        Assert.True(stale.Host!.IsSuspended);
        _network.Until(() => stale.ForcedStop is not null);
        Assert.Equal(DiskFailure.OlderCopy, stale.ForcedStop!.ToException()?.Failure);
    }

    [Fact]
    public void Older_copies_at_a_majority_stop_all_members_until_the_operator_accepts_their_values()
    {
        StartThreeAndCopyLast(out _);
        _network.Run(100);
        var (second, third) = (_all[1].Node.Disk.Copy(9), _all[3].Node.Disk.Copy(10));
        Ask(0, ChangeKind.Write, "newest");
        _network.Run(100);
        _all[1].Node.Endpoint.Kill();
        _all[3].Node.Endpoint.Kill();

        var copy = StartOn(second, 2);
        StartOn(third, 3);

        _network.Until(() => _all.TakeLast(2).Append(_all[0]).All(static m => m.Kind.QuorumLoss.Contains("permanently lost")));
        Assert.False(_all[0].Node.Member.Serving);
        _network.Run(100);
        Assert.Matches("Do not empty the older copies at members 2, 3.* do this for member 1: stop every", _all[0].Kind.QuorumLoss);
        _network.Until(() => copy.LogLines.Exists(static line => line.EndsWith(OlderCopyText.FollowStatus, StringComparison.Ordinal)));

        _all[0].Node.Endpoint.Kill();
        StartOn(new SimDisk(12), 1);

        _network.Until(() => _all.TakeLast(3).All(static m => m.Node.Member.Serving) && _all[^1].Kind.Group!.Votes);
        Assert.Equal("newer", Ask(_all.Count - 1, ChangeKind.Read));
    }

    [Theory, InlineData("runs"), InlineData("restarts"), InlineData("is down"), Trait("Tier", "Slow")]
    public void A_copy_that_has_voted_stops_the_group_until_it_is_emptied(string state)
    {
        StartThreeAndCopyLast(out var disk, missesWrite: 2).Endpoint.Kill();
        _network.Run(100);
        _all[0].Node.Endpoint.Kill();
        var second = StartOn(_all[1].Node.Disk.Copy(9), 2);
        var copy = StartOn(disk, 3);
        _network.Until(() => second.Member.Serving && copy.Member.Serving);
        Ask(_all.Count - 1, ChangeKind.Write, "conflicting");
        _network.Run(100);
        if (state != "runs")
            copy.Endpoint.Kill();

        var first = StartOn(_all[0].Node.Disk.Copy(10), 1);
        copy = state == "restarts" ? StartOn(disk.Copy(11), 3) : copy;

        _network.Run(5_000);
        Assert.All(_all.Where(m => m.Node == first || m.Node == second || (m.Node == copy && state != "is down")), static m =>
        {
            Assert.Matches(
                "^history conflict: member 3 may have voted.* (Do this for member 3: stop every|status of member 1$)",
                Assert.Single(m.Kind.Conflicts)
            );
            Assert.False(m.Node.Member.Serving);
            Assert.Null(m.Node.Member.ForcedStop);
        });
        copy.Endpoint.Kill();
        var emptied = StartOn(new SimDisk(12), 3);
        _network.Until(() => first.Member.Serving && second.Member.Serving && emptied.Member.Serving);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_copy_from_when_the_member_was_the_only_voter_is_discarded_unless_it_has_voted(bool votes)
    {
        var first = StartOn(new SimDisk(1), 1, listed: [1]);
        _network.Until(() => first.Member.Serving);
        var disk = first.Disk.Copy(7);
        foreach (byte id in new byte[] { 2, 3 })
        {
            Assert.Null(Change(0, MembershipChange.Add, id));
            StartOn(new SimDisk(id), id);
            _network.Until(() => _all.TrueForAll(m => m.Kind.Configuration.VoterCount == id && m.Kind.Activity.Length == 0));
        }
        _all.ForEach(static m => m.Node.Endpoint.Kill());
        var copy = StartOn(disk, 1).Member;
        _network.Until(() => copy.Serving);
        if (votes)
            Ask(3, ChangeKind.Write, "alone");

        StartOn(_all[1].Node.Disk.Copy(8), 2);
        StartOn(_all[2].Node.Disk.Copy(9), 3);

        _network.Until(() => votes ? _all.TakeLast(3).All(static m => m.Kind.Conflicts.Length > 0) : copy.ForcedStop is not null);
        _network.Run(2_000);
        Assert.Equal(votes ? null : StopReason.OlderCopy, copy.ForcedStop?.Reason);
    }

    [Fact]
    public void The_only_current_member_is_kept_if_one_copy_knows_a_newer_state_of_the_other()
    {
        StartThreeAndCopyLast(out var third).Endpoint.Kill();
        var second = _all[1].Node.Disk.Copy(9);
        Ask(1, ChangeKind.Write, "newest");
        _all[1].Node.Endpoint.Kill();
        var copy = StartOn(second, 2).Member;
        var olderCopy = StartOn(third, 3).Member;
        _network.Until(() => copy.HasOlderCopy && olderCopy.HasOlderCopy);
        _network.Run(100);
        Assert.EndsWith("write the registers again", _all[0].Kind.QuorumLoss, StringComparison.Ordinal);

        _all[0].Node.Endpoint.Kill();
        StartOn(new SimDisk(12), 1);

        _network.Run(3_000);
        Assert.Null(olderCopy.ForcedStop); // an emptied member does not make the others a quorum
    }

    [Fact, Trait("Tier", "Slow")]
    public void Copies_of_replaced_directories_that_have_voted_cause_a_conflict()
    {
        StartThreeAndCopyLast(out _).Endpoint.Kill();
        _all[1].Node.Endpoint.Kill();
        SimDisk[] copies = [_all[1].Node.Disk.Copy(9), _all[3].Node.Disk.Copy(10)];
        PlainNode[] running = [StartOn(copies[0].Copy(11), 2), StartOn(copies[1].Copy(12), 3)];
        for (byte id = 2; id <= 3; id++)
        {
            _network.Run(1_000);
            running[id - 2].Endpoint.Kill();
            var emptied = running[id - 2] = StartOn(new SimDisk(id), id);
            _network.Until(() => emptied.Member.HasCaughtUp);
        }
        Array.ForEach([_all[0].Node, .. running], static node => node.Endpoint.Kill());
        running = [StartOn(copies[0], 2), StartOn(copies[1], 3)];
        _network.Until(() => running.All(static node => node.Member.Serving));
        _network.Run(100);
        Ask(_all.Count - 1, ChangeKind.Write, "conflicting");

        StartOn(_all[0].Node.Disk.Copy(13), 1);

        _network.Until(() => _all.TakeLast(3).All(static m => m.Kind.Conflicts.Length > 0));
    }

    [Fact]
    public void Members_that_have_voted_with_successive_processes_of_one_directory_report_no_conflict()
    {
        StartThreeAndCopyLast(out _, missesWrite: 2).Endpoint.Kill();
        _all[0].Node.Endpoint.Kill();
        var second = StartOn(_all[1].Node.Disk.Copy(9), 2);
        var third = StartOn(_all[3].Node.Disk.Copy(10), 3);
        _network.Until(() => second.Member.Serving && third.Member.Serving);
        Ask(_all.Count - 1, ChangeKind.Write, "newest");
        third.Endpoint.Kill();

        var first = StartOn(_all[0].Node.Disk.Copy(11), 1);

        _network.Run(2_000);
        Assert.True(first.Member.Serving && second.Member.Serving);
        Assert.Equal("newest", Ask(_all.Count - 1, ChangeKind.Read));
    }

    [Fact]
    public void A_second_process_on_a_copy_is_suspended_and_the_first_continues()
    {
        StartThreeAndCopyLast(out var copy);

        var twin = StartOn(copy, 3, "elsewhere:1").Member;

        _network.Until(() => twin.IsDuplicate);
        _network.Run(5_000);
        Assert.True(twin.Host!.IsSuspended && _all[^1].Kind.IsWithheld);
        Assert.Equal("newer", Ask(3, ChangeKind.Read));
    }

    /// <summary>A waiting caller is told that the outcome is unknown.</summary>
    [Fact]
    public void A_member_that_stops_answers_its_waiting_callers()
    {
        StartThree();
        AnswerKind? answer = null;
        _all[0].Kind.Registers.Change(new RegisterChange(ChangeKind.Write, "key").Encode(), (kind, _) => answer = kind);
        _all[0].Node.Member.Retire();
        Assert.True(_all[0].Node.Member.Retired);
        _all[0].Node.Member.BeginClose();
        Assert.Equal(AnswerKind.Unknown, answer);
        _network.Until(() => _all[0].Node.Member.Closed);
    }
}
