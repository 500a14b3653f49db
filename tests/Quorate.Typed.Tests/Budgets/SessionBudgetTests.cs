using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>Tests new sessions while memory is short (sessions.md §4.6).</summary>
public sealed class SessionBudgetTests
{
    private static RawClient? TryOpen(BudgetCluster cluster, string host)
    {
        var client = cluster.Dial(host);
        client.Hello(timeoutMillis: 40_000);
        if (client.AwaitWelcome() == HandshakeResult.Welcome)
            return client;
        Assert.Contains("no new sessions: the memory budget of member 1 and its reserve", client.Reason, StringComparison.Ordinal);
        return null;
    }

    [Fact]
    public void Without_a_reserve_only_a_few_sessions_open_and_some_of_them_are_kept_for_the_operator()
    {
        var cluster = new BudgetCluster(MemoryLimits.Mebibyte);
        var holder = cluster.Exhaust();
        var spare = Enumerable.Range(0, SpareSessions.ForAnyClient).Select(_ => TryOpen(cluster, "app")).ToList();
        Assert.DoesNotContain(null, spare);
        Assert.Null(TryOpen(cluster, "app"));
        spare[0]!.Bye();
        cluster.Cluster.Network.Until(() => spare[0]!.Ended is not null);
        Assert.NotNull(TryOpen(cluster, "app"));

        for (int i = SpareSessions.ForAnyClient; i < SpareSessions.ForOperators; i++)
            Assert.NotNull(TryOpen(cluster, "127.0.0.1"));
        Assert.Null(TryOpen(cluster, "127.0.0.1"));

        cluster.Resume(holder).Bye();
        cluster.Cluster.Network.Until(() => cluster.Cluster[1].Member.Memory.Level < MemoryLevel.Full);
        Assert.NotNull(TryOpen(cluster, "app"));
    }

    [Fact]
    public void A_client_that_leaves_during_its_handshake_keeps_its_slot_until_its_session_has_expired()
    {
        var cluster = new BudgetCluster(MemoryLimits.Mebibyte);
        var holder = cluster.Exhaust();
        for (int i = 0; i < 2 * SpareSessions.ForAnyClient; i++)
        {
            var client = cluster.Dial("app");
            client.Hello(timeoutMillis: 4_000);
            cluster.Cluster.Network.Run(1);
            client.Break();
        }
        cluster.Cluster.Network.Run(100);
        Assert.Null(TryOpen(cluster, "app"));
        holder.Ping(1);
        cluster.Cluster.Network.Run(8_000);
        Assert.NotNull(TryOpen(cluster, "app"));
    }

    [Fact]
    public void A_user_who_manages_the_cluster_is_an_operator_from_any_address()
    {
        var cluster = new GateCluster(new ServingLimits { Memory = new MemoryLimits(MemoryLimits.Mebibyte, MemoryLimits.Max) });
        cluster.Users.With("app", Proof.Password, ("app/", Right.Read | Right.Write));
        int opened = 0;
        while (cluster.Typed("app").IsWelcome)
            Assert.True(++opened < 1_000, "no session was refused");
        Assert.Equal(MemoryLevel.Exhausted, cluster.Cluster[1].Member.Memory.Level);
        Assert.True(cluster.Typed(GateCluster.Admin).IsWelcome);
    }
}
