using Quorate.Wire;
using Xunit.Abstractions;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests how the clients of a failed member divide themselves among the others (partitions.md §3.4).</summary>
public class ReconnectSpreadTests(ITestOutputHelper output)
{
    /// <summary>With independent random choices, a tenth of the failures would exceed 60%.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void Of_200_clients_of_three_members_a_survivor_rarely_gets_more_than_60_percent()
    {
        double[] shares = [.. Enumerable.Range(0, 100).SelectMany(static seed => FailEach(Connect(200, MembersOf(3), seed), MembersOf(3)))];

        output.WriteLine($"mean {shares.Average():P1}, above 60% in {shares.Count(static share => share > 0.6)} of {shares.Length}");
        Assert.InRange(shares.Count(static share => share > 0.6), 0, shares.Length * 0.07);
    }

    [Theory, InlineData(3), InlineData(5), FullData(7), Trait("Tier", "Slow")]
    public void Every_survivor_gets_its_share_in_consecutive_failures_and_after_an_election(int count)
    {
        string[] members = MembersOf(count);
        for (int seed = 0; seed < 3; seed++)
        {
            var clients = Connect(150 * count * (count - 1) / 2, members, seed);
            foreach (int refusals in (int[])[0, 2 * (count - 1), 0])
                Assert.All(FailEach(clients, members, refusals), share => Assert.InRange(share * (count - 1), 1, count == 3 ? 1.2 : 1.4));
        }
    }

    /// <summary>The clients of one address have consecutive sessions, whose choices leave nothing to chance.</summary>
    [Theory, InlineData(3), InlineData(5), InlineData(7), Trait("Tier", "Slow")]
    public void Clients_that_have_learned_the_other_members_divide_evenly(int count)
    {
        string[] members = MembersOf(count);
        foreach (string victim in members)
            for (int seed = 0; seed < 10; seed++)
            {
                var clients = Connect(60, members, seed, given: [victim]);
                Assert.InRange(FailEach(clients, members).Single() * clients.Length, 1, 60 / (count - 1) + 2);
            }
    }

    [Fact]
    public void New_clients_use_the_survivors_evenly_while_a_member_is_down()
    {
        string[] members = MembersOf(3);
        var clients = Enumerable.Range(0, 1000).Select(seed => new CoreHarness(own: null, members, (ulong)seed));

        var reached = clients.Select(client => Reach(client, victim: members[0], refusals: 0));

        Assert.All(reached.CountBy(static member => member), static one => Assert.InRange(one.Value, 450, 550));
    }

    private static string[] MembersOf(int count) => [.. Enumerable.Range(1, count).Select(static number => $"m{number}:1")];

    /// <summary>Opens sessions as a cluster does. An id consists of the member and of a counter that all members share.</summary>
    private static CoreHarness[] Connect(int count, string[] members, int seed, string[]? given = null)
    {
        var prng = new Prng((ulong)seed);
        long counter = prng.Below(1_000_000);
        var clients = new CoreHarness[count];
        for (int i = 0; i < count; i++)
        {
            var client = clients[i] = new CoreHarness(own: null, given ?? members, prng.Next());
            client.Poll();
            client.SessionId = ((Array.IndexOf(members, client.Core.Server) + 1L) << 56) | ++counter;
            client.Accept();
            Serve(client, members);
        }
        return clients;
    }

    /// <summary>Lets each member that has clients fail. Returns the busiest survivor's share of each member's clients.</summary>
    private static double[] FailEach(CoreHarness[] clients, string[] members, int refusals = 0) =>
        [
            .. clients
                .ToLookup(static client => client.Core.Server)
                .Select(ofVictim =>
                    ofVictim.CountBy(client => FailOver(client, members, refusals)).Max(static one => one.Value) / (double)ofVictim.Count()
                ),
        ];

    private static string FailOver(CoreHarness client, string[] members, int refusals)
    {
        string victim = client.Core.Server;
        client.Disconnect();
        string survivor = Reach(client, victim, refusals);
        Serve(client, members);
        return survivor;
    }

    /// <summary>Returns the member that accepts the client after some refusals.</summary>
    private static string Reach(CoreHarness client, string victim, int refusals)
    {
        while (true)
        {
            for (client.Poll(); client.Network.Last.IsAborted; )
                client.RunTo(client.Core.NextWake);
            if (client.Core.Server == victim)
            {
                client.Disconnect("connection refused");
                continue;
            }
            client.Accept();
            if (refusals-- == 0)
                return client.Core.Server;
            client.Refuse(HandshakeResult.NotServing);
        }
    }

    private static void Serve(CoreHarness client, string[] members)
    {
        client.Expect(ClientFrame.Hello);
        client.Welcome(others: string.Join(',', members));
        client.RunTo(client.Core.NextWake);
        client.Pong(client.Expect(ClientFrame.Ping).Id);
    }
}
