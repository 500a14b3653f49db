using System.Text;
using Quorate.Protocols.CasPaxos;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Registers;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests complete members of a register group (docs/protocols/caspaxos.md). The simulations in Quorate.Simulation/Cas check the protocol's
/// guarantees.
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
        _all[at].Kind.Change(change, new ReplicaId(id), $"m{id}:1", a => answer = a);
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
        Assert.Contains("is in the group already", Change(1, MembershipChange.Add, 4), StringComparison.Ordinal);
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
