using System.Text;
using Quorate.Protocols.CasPaxos;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Registers;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Whole members of a register group on the in-memory network (docs/protocols/caspaxos.md). The promises themselves are judged in seeded worlds:
/// Quorate.Simulation/Cas.
/// </summary>
public class RegisterStories
{
    private readonly InMemoryNetwork _network = new();
    private readonly List<(PlainResident Resident, RegisterMember Kind)> _all = [];

    private void Start(byte id, params byte[] listed)
    {
        var kind = new RegisterMember();
        _all.Add((new PlainResident(_network, id, listed, GroupProtocol.CasPaxos(new CasPaxosOptions()), kind), kind));
    }

    private void StartThree()
    {
        for (byte id = 1; id <= 3; id++)
            Start(id, 1, 2, 3);
        _network.Until(() => _all.TrueForAll(static m => m.Resident.Member.Serving));
    }

    /// <summary>What the member at that place in the list answers; null when there is no such register.</summary>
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
    public void What_one_member_writes_every_member_reads()
    {
        StartThree();
        for (int at = 0; at < 3; at++)
        {
            Ask(at, ChangeKind.Write, $"of {at}");
            for (int reader = 0; reader < 3; reader++)
                Assert.Equal($"of {at}", Ask(reader, ChangeKind.Read));
        }
    }

    /// <summary>1 A member is killed: the others go on. 2 One more is: the last one serves nobody any more.</summary>
    [Fact]
    public void A_majority_serves_and_less_does_not()
    {
        StartThree();
        _all[0].Resident.Endpoint.Kill();
        Ask(1, ChangeKind.Write, "two are enough");
        Assert.True(_all[2].Resident.Member.Serving);
        _all[1].Resident.Endpoint.Kill();
        _network.Until(() => !_all[2].Resident.Member.Serving);
    }

    /// <summary>1 A fourth member is added, and votes by itself once it has caught up. 2 The first one is removed, and stands aside.</summary>
    [Fact]
    public void Members_come_and_go_by_epochs()
    {
        StartThree();
        Ask(0, ChangeKind.Write, "kept");
        Assert.Null(Change(0, MembershipChange.Add, 4));
        Start(4, 1, 2, 3, 4);
        _network.Until(() => _all[3].Kind.Group is { Votes: true } && _all[3].Resident.Member.Serving);
        Assert.Equal("kept", Ask(3, ChangeKind.Read));
        Assert.Null(Change(1, MembershipChange.Remove, 1));
        _network.Until(() => _all[0].Kind.Group is { InactiveReason: not null } && !_all[0].Resident.Member.Serving);
        Assert.Equal("kept", Ask(3, ChangeKind.Read));
        Assert.Contains("is in the group already", Change(1, MembershipChange.Add, 4), StringComparison.Ordinal);
    }

    /// <summary>Whoever waits for an answer hears that it may or may not have happened.</summary>
    [Fact]
    public void A_member_that_stops_answers_whoever_waits()
    {
        StartThree();
        AnswerKind? answer = null;
        _all[0].Kind.Registers.Change(new RegisterChange(ChangeKind.Write, "key").Encode(), (kind, _) => answer = kind);
        _all[0].Resident.Member.Retire();
        Assert.True(_all[0].Resident.Member.Retired);
        _all[0].Resident.Member.BeginClose();
        Assert.Equal(AnswerKind.Unknown, answer);
        _network.Until(() => _all[0].Resident.Member.Closed);
    }
}
