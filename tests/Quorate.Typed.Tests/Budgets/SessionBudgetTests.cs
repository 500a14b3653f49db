using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>New sessions while memory is short (sessions.md §4.6).</summary>
public sealed class SessionBudgetTests
{
    private static RawClient? TryOpen(BudgetStage stage, string host)
    {
        var client = stage.Dial(host);
        client.Hello(timeoutMillis: 40_000);
        if (client.AwaitWelcome() == HandshakeResult.Welcome)
            return client;
        Assert.Contains("no new sessions: the memory budget of member 1 and its reserve", client.Reason, StringComparison.Ordinal);
        return null;
    }

    [Fact]
    public void Without_a_reserve_only_a_few_sessions_open_and_some_of_them_are_kept_for_the_operator()
    {
        var stage = new BudgetStage(MemoryLimits.Mebibyte);
        var holder = stage.Exhaust();
        var spare = Enumerable.Range(0, SpareSessions.ForAnyClient).Select(_ => TryOpen(stage, "app")).ToList();
        Assert.DoesNotContain(null, spare);
        Assert.Null(TryOpen(stage, "app"));
        spare[0]!.Bye();
        stage.Stage.Network.Until(() => spare[0]!.Ended is not null);
        Assert.NotNull(TryOpen(stage, "app"));

        for (int i = SpareSessions.ForAnyClient; i < SpareSessions.ForOperators; i++)
            Assert.NotNull(TryOpen(stage, "127.0.0.1"));
        Assert.Null(TryOpen(stage, "127.0.0.1"));

        stage.Resume(holder).Bye();
        stage.Stage.Network.Until(() => stage.Stage[1].Member.Memory.Level < MemoryLevel.Full);
        Assert.NotNull(TryOpen(stage, "app"));
    }

    [Fact]
    public void A_client_that_leaves_during_its_handshake_keeps_its_place_until_its_session_has_expired()
    {
        var stage = new BudgetStage(MemoryLimits.Mebibyte);
        var holder = stage.Exhaust();
        for (int i = 0; i < 2 * SpareSessions.ForAnyClient; i++)
        {
            var client = stage.Dial("app");
            client.Hello(timeoutMillis: 4_000);
            stage.Stage.Network.Run(1);
            client.Break();
        }
        stage.Stage.Network.Run(100);
        Assert.Null(TryOpen(stage, "app"));
        holder.Ping(1);
        stage.Stage.Network.Run(8_000);
        Assert.NotNull(TryOpen(stage, "app"));
    }

    [Fact]
    public void A_user_who_manages_the_cluster_is_an_operator_from_any_address()
    {
        var stage = new GateStage(new ServingLimits { Memory = new MemoryLimits(MemoryLimits.Mebibyte, MemoryLimits.Max) });
        stage.Users.With("app", Proof.Password, ("app/", Right.Read | Right.Write));
        int opened = 0;
        while (stage.Typed("app").IsWelcome)
            Assert.True(++opened < 1_000, "no session was refused");
        Assert.Equal(MemoryLevel.Exhausted, stage.Stage[1].Member.Memory.Level);
        Assert.True(stage.Typed(GateStage.Admin).IsWelcome);
    }
}
