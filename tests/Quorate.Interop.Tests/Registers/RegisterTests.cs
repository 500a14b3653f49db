using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Registers;

/// <summary>Checks the leaderless registers of <c>serve --protocol caspaxos</c> over HTTP, also while members are killed.</summary>
public sealed class RegisterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Registers_are_read_and_written_at_any_member()
    {
        using var group = Started(3);
        Assert.Equal(404, (await group.SendAsync(HttpMethod.Get, 1, "a")).Code);
        var made = await group.SendAsync(HttpMethod.Put, 1, "a", "one", version: 0);
        Assert.Equal(200, made.Code);
        Assert.Equal((200, made.Version, "one"), await group.SendAsync(HttpMethod.Get, 2, "a"));
        var there = await group.SendAsync(HttpMethod.Put, 3, "a", "two", version: 0);
        Assert.Equal((412, made.Version), (there.Code, there.Version));
        var changed = await group.SendAsync(HttpMethod.Put, 3, "a", "two", made.Version);
        Assert.Equal(200, changed.Code);
        Assert.True(changed.Version > made.Version);
        var stale = await group.SendAsync(HttpMethod.Put, 1, "a", "three", made.Version);
        Assert.Equal((412, changed.Version), (stale.Code, stale.Version));
        var forced = await group.SendAsync(HttpMethod.Put, 2, "a", "three");
        Assert.Equal((200, forced.Version, "three"), await group.SendAsync(HttpMethod.Get, 1, "a"));
        Assert.Equal(200, (await group.SendAsync(HttpMethod.Delete, 1, "a", version: forced.Version)).Code);
        Assert.Equal(404, (await group.SendAsync(HttpMethod.Get, 3, "a")).Code);
        var again = await group.SendAsync(HttpMethod.Put, 2, "a", "four", version: 0);
        Assert.True(again.Code == 200 && again.Version > forced.Version, "A version must not be reused, even after a deletion.");
    }

    [Fact]
    public async Task A_request_with_a_sequence_number_takes_effect_once()
    {
        using var group = Started(1);
        var first = await group.SendAsync(HttpMethod.Put, 1, "a", "x", number: (7, 1));
        var again = await group.SendAsync(HttpMethod.Put, 1, "a", "x", number: (7, 1));
        Assert.Equal((first.Code, first.Version), (again.Code, again.Version));
        Assert.Equal((200, first.Version, "x"), await group.SendAsync(HttpMethod.Get, 1, "a"));
    }

    [Fact]
    public async Task Invalid_requests_are_refused()
    {
        using var group = Started(1);
        Assert.Equal(400, (await group.SendAsync(HttpMethod.Get, 1, "")).Code);
        Assert.Equal(400, (await group.SendAsync(HttpMethod.Get, 1, new string('k', 3000))).Code);
        Assert.Equal(405, (await group.SendAsync(HttpMethod.Post, 1, "a", "x")).Code);
        Assert.Equal(413, (await group.SendAsync(HttpMethod.Put, 1, "a", new string('v', 100_000))).Code);
        using var none = await group.Http.GetAsync(group.Uri(1, "/nothing"));
        Assert.Equal(404, (int)none.StatusCode);
        Assert.Contains("caspaxos", await group.Http.GetStringAsync(group.Uri(1, "/api/status")), StringComparison.Ordinal);
        Assert.Contains("quorate_registers_serving", await group.Http.GetStringAsync(group.Uri(1, "/metrics")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_of_one_protocol_refuses_the_other()
    {
        using var group = Started(1);
        group.Kill(1);
        var raft = group.Start(1, "raft");
        Assert.True(raft.WaitForExit(60), group.LogOf(1));
        Assert.Equal(2, raft.ExitCode);
        Assert.Contains("formed with the protocol caspaxos", group.LogOf(1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_acknowledged_is_lost_through_kills()
    {
        using var group = Started(3);
        var counters = new Counters(group);
        int kills = (int)Amounts.Of(3, 12);
        for (int i = 0; i < kills; i++)
        {
            await counters.WaitForMoreAsync(40);
            int victim = (i % 3) + 1;
            group.Kill(victim);
            await counters.WaitForMoreAsync(20);
            group.Start(victim);
            group.WaitUntilServing(victim);
        }
        output.WriteLine(await counters.JudgeAsync(1, 2, 3) + $", {kills} kills");
    }

    /// <summary>Under writes, a fourth member joins, one loses its disk, one has a damaged record, and one is removed.</summary>
    [Fact]
    public async Task Members_join_leave_and_lose_their_disks_under_writes()
    {
        using var group = Started(3, standBy: 1);
        var counters = new Counters(group);
        await counters.WaitForMoreAsync(60);
        Assert.Equal("done", group.Ask("members", "add", "4", group.PeerAddress(4), "--http", group.HttpAddress(2)));
        Assert.Contains(
            "already in the group",
            group.Ask("members", "add", "4", group.PeerAddress(4), "--http", group.HttpAddress(2)),
            StringComparison.Ordinal
        );
        group.Start(4);
        group.WaitUntilServing(4);
        await group.WaitForVotesAsync(1, 2, 3, 4);

        group.Kill(2);
        Directory.Delete(group.Data(2), true);
        group.Start(2);
        group.WaitUntilServing(2);
        await group.WaitForVotesAsync(1, 2, 3, 4);

        group.Kill(3);
        group.DamageRecord(3, "counter");
        group.Start(3);
        group.WaitUntilServing(3);
        Assert.Contains("generates a new directory id", group.LogOf(3), StringComparison.Ordinal);
        await group.WaitForVotesAsync(1, 2, 3, 4);

        Assert.Equal("done", group.Ask("members", "remove", "1", "--http", group.HttpAddress(1)));
        await group.WaitForVotesAsync(2, 3, 4);
        Assert.Contains("not participating", group.Ask("status", "--http", group.HttpAddress(1)), StringComparison.Ordinal);
        Assert.Contains("ask another member", (await group.SendAsync(HttpMethod.Get, 1, "counter0")).Text, StringComparison.Ordinal);
        group.Kill(4);
        await counters.WaitForMoreAsync(50); // two of three members are a quorum
        output.WriteLine(await counters.JudgeAsync(2, 3));
    }

    private static RegisterGroup Started(int members, int standBy = 0)
    {
        var group = new RegisterGroup(members, standBy);
        for (int i = 1; i <= members; i++)
            group.Start(i);
        for (int i = 1; i <= members; i++)
            group.WaitUntilServing(i);
        return group;
    }
}
