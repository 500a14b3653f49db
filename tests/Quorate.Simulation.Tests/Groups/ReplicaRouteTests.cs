using Quorate.Client.Core;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests the order in which a session tries the replicas of its partition (partitions.md §3.4).</summary>
public class ReplicaRouteTests
{
    [Fact]
    public void Clients_spread_evenly_over_the_replicas() =>
        Assert.All(Enumerable.Range(0, 3_000).GroupBy(static seed => Route((ulong)seed).Next(64)), static g =>
            Assert.InRange(g.Count(), 900, 1_100)
        );

    [Fact]
    public void During_an_election_a_session_retries_the_replicas_that_answer()
    {
        var route = Route(1);
        route.OnServed("a:1");
        List<string?> tried = [];
        for (int i = 0; i < 12; i++)
        {
            tried.Add(route.Next(64));
            if (tried[i] is "b:1" or "c:1")
                route.OnAnswered(tried[i]!);
        }
        Assert.All(tried.Take(8), static server => Assert.True(server is "b:1" or "c:1"));
        Assert.Equal([null, "a:1", "b:1", "c:1"], tried.Skip(8).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void All_addresses_are_searched_if_no_reported_one_is_reachable()
    {
        var route = Route(1);
        Assert.Equal(10, Enumerable.Range(0, 16).Count(_ => route.Next(10) is null));
    }

    private static ReplicaRoute Route(ulong seed)
    {
        var route = new ReplicaRoute(seed);
        route.Learn(["a:1", "b:1", "c:1"]);
        return route;
    }
}
