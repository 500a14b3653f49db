using Quorate.Runtime.Memory;
using Quorate.Wire;
using static Quorate.Typed.Tests.Budgets.BudgetCluster;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>Tests the limits on the responses that every replica keeps for a session (sessions.md §4.6).</summary>
public sealed class ResponseBudgetTests
{
    private const long Mebibyte = MemoryLimits.Mebibyte;
    private static readonly Action<ByteWriter> s_failing = Change(DataAction.Remove, condition: DataCondition.IsAbsent);

    [Fact]
    public void Failed_conditions_that_are_never_confirmed_take_no_memory()
    {
        var cluster = new BudgetCluster();
        var client = cluster.Connect();
        cluster.Execute(client, Change(DataAction.Set, 100_000));
        for (int i = 0; i < 20; i++)
            Assert.Equal(AnswerCode.No, cluster.Execute(client, s_failing, confirmed: 0).Code);
        Assert.InRange(cluster.Cluster[1].Machine.Memory.Coordination, 0, 1_000);
        var again = cluster.Resume(client);
        Assert.Equal((21L, 1L), (again.LastNumber, Assert.Single(again.Unconfirmed).Key));
    }

    [Fact]
    public void A_client_that_does_not_read_is_told_to_repeat_the_commands_whose_large_responses_do_not_fit()
    {
        var cluster = new BudgetCluster();
        var client = cluster.Connect();
        cluster.Execute(client, Change(DataAction.Set, 100_000));
        var network = cluster.Cluster.Network;
        for (int i = 0; i < 60; i++)
            cluster.Send(client, s_failing);
        network.Run(1);
        network.Hold(client.Endpoint, cluster.Cluster[1].Clients);
        network.Run(1_000);
        network.Release(client.Endpoint, cluster.Cluster[1].Clients);
        network.Until(() => client.Received.Count == 60);
        int answered = client.Received.Count(static frame => frame.Kind == MemberFrame.Answer);
        Assert.Equal(Limits.MaxAheadBytes / 100_000 + 1, answered);
        for (int i = answered; i < 60; i++)
            Assert.True(client.AwaitRefused() is (ClientFrame.Command, _, AnswerCode.Locked, ""));
        client.Received.Clear();
        Assert.Equal(AnswerCode.No, cluster.Execute(client, s_failing).Code);
    }

    [Fact]
    public void A_session_keeps_two_mebibytes_of_responses_on_any_of_its_connections()
    {
        var cluster = new BudgetCluster();
        var client = cluster.Connect();
        var large = Change(DataAction.Set, changes: 8_175); // 32 of these responses leave less capacity than a small one needs
        for (int i = 0; i < 32; i++)
            Assert.Equal(AnswerCode.Done, cluster.Execute(client, large, confirmed: 0).Code);
        long applied = cluster.Cluster[1].Member.Sessions.LastZxid;
        Assert.Equal(AnswerCode.Busy, cluster.Execute(client, Change(DataAction.Set), confirmed: 0).Code);

        client = cluster.Resume(client);
        Assert.Equal(32, client.Unconfirmed.Count);
        Assert.Equal(AnswerCode.Busy, cluster.Execute(client, Change(DataAction.Set), confirmed: 0).Code);
        Assert.Equal(applied, cluster.Cluster[1].Member.Sessions.LastZxid);
        Assert.Equal(AnswerCode.Done, cluster.Execute(client, large, confirmed: 1).Code);
    }

    [Fact]
    public void A_confirmation_in_a_refused_command_is_applied_with_the_next_command()
    {
        var cluster = new BudgetCluster();
        var client = cluster.Connect();
        cluster.Execute(client, Change(DataAction.Set));
        Assert.Equal(AnswerCode.Invalid, cluster.Execute(client, Change(DataAction.Set, 300_000), confirmed: 1).Code);
        cluster.Execute(client, Change(DataAction.Set), confirmed: 0);
        Assert.Equal(3, Assert.Single(cluster.Resume(client).Unconfirmed).Key);
    }

    [Fact]
    public void Without_a_reserve_a_session_still_deletes_and_keeps_four_small_responses()
    {
        var cluster = new BudgetCluster(Mebibyte);
        var client = cluster.Connect();
        cluster.Exhaust();
        long before = cluster.Number;
        for (int i = 0; i < 4; i++)
            Assert.Equal(AnswerCode.Done, cluster.Execute(client, Change(DataAction.Remove), before).Code);
        Assert.Equal((AnswerCode.Locked, ""), cluster.Execute(client, Change(DataAction.Remove), before));
        Assert.Equal(AnswerCode.Done, cluster.Execute(client, Change(DataAction.Remove), before + 1).Code);

        Assert.Equal(AnswerCode.Done, cluster.Execute(client, Change(DataAction.Remove, changes: 111)).Code);
        Assert.Equal(AnswerCode.NoRoom, cluster.Execute(client, Change(DataAction.Remove, changes: 112)).Code);
    }

    [Fact]
    public void Without_a_reserve_no_abort_is_recorded_and_other_outcomes_are_still_reported()
    {
        var cluster = new BudgetCluster(Mebibyte);
        var client = cluster.Connect();
        cluster.Transact(client, TransactionOperation.Begin, static _ => { });
        Assert.Equal(AnswerCode.No, Ask(client.Session, 1));
        cluster.Exhaust();
        Assert.Equal(AnswerCode.NoRoom, Ask(client.Session, 2));
        Assert.Equal(AnswerCode.No, Ask(client.Session, 1));
        Assert.Equal(AnswerCode.No, Ask(client.Session + 1_000, 1)); // no such session exists, as after it was lost

        AnswerCode Ask(long decider, long number) =>
            cluster.Transact(client, TransactionOperation.Ask, w => new TransactionId(decider, number).Write(w)).Code;
    }

    [Fact]
    public void The_charge_is_never_below_the_unconfirmed_responses_and_returns_to_zero()
    {
        const int Cost = UnconfirmedResponses.MaxBytes / 64;
        var responses = new UnconfirmedResponses();
        for (int number = 1; number <= 63; number++)
            responses.Add(number, Cost);
        Assert.Null(responses.Check(Cost, hasReserve: true));
        Assert.NotNull(responses.Check(Cost + 1, hasReserve: true));
        for (int number = 1; number < 63; number++)
        {
            responses.Confirm(number);
            Assert.NotNull(responses.Check((number + 1) * Cost + 1, hasReserve: true));
        }
        responses.Correct(63, UnconfirmedResponses.MaxBytes);
        Assert.NotNull(responses.Check(1, hasReserve: true));
        responses.Confirm(63);
        Assert.Null(responses.Check(MemoryLimits.ResponseAllowance, hasReserve: false));
    }
}
