using System.Net;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Memory;

/// <summary>The promises of docs/run/memory.md, on a real member whose heap is that of a container of 256 MiB.</summary>
public sealed class MemoryBudgetTests
{
    private const int Heap = 192,
        SystemError = -1,
        Large = 900_000,
        EphemeralSequential = 3;

    /// <summary>Creates or deletes one batch of nodes in a single request, and returns the error.</summary>
    private static int Batch(RawSession session, int op, int batch, int size)
    {
        var nodes = Enumerable
            .Range(0, Math.Clamp(Large / size, 1, 2_000))
            .Select(i => $"/n{batch}-{i}")
            .Select(path => (op, op == Op.Create ? Op.CreateBody(path, new byte[size], Acl.Open, 0) : Op.PathVersion(path, -1)));
        return session.Call(Op.Multi, Op.MultiBody([.. nodes]), 60).Err;
    }

    /// <summary>Writes batches until one is refused, and returns the number of that one.</summary>
    private static int Fill(RawSession session, int first, int size)
    {
        int batch = first,
            error;
        while ((error = Batch(session, Op.Create, batch, size)) == 0)
            batch++;
        Assert.Equal(SystemError, error);
        return batch;
    }

    /// <summary>Gets the sizes of the nodes that fill the member before and after the deletes.</summary>
    public static TheoryData<int, int> Sizes => Amounts.Full ? new() { { Large, 3_000 }, { 8, Large } } : new() { { 8, Large } };

    [Theory, MemberData(nameof(Sizes))]
    public void A_full_member_survives_a_snapshot_and_a_restart_and_takes_writes_again_after_deletes(int size, int laterSize)
    {
        using var member = new LimitedMember(Heap, "snapshotDueBytes=1048576");
        const int Ballast = 100_000;
        int batches,
            ballast = Ballast + 2;
        using (var session = new RawSession(member.Process.Port, 40_000))
        {
            for (int batch = Ballast; batch < ballast; batch++)
                Assert.Equal(0, Batch(session, Op.Create, batch, Large));
            batches = Fill(session, 0, size);
            int logged = member.Log.Length;
            while (member.Log[logged..].Split(" started").Skip(1).All(static rest => !rest.Contains(" stored", StringComparison.Ordinal)))
            {
                for (int batch = Ballast; batch < ballast; batch++)
                    Assert.Equal(0, Batch(session, Op.Delete, batch, Large));
                ballast = Fill(session, Ballast, Large);
            }
        }
        member.Process.Kill();
        member.Process.Start();
        Wait.Until(() => member.Process.ReadyLine is not null, "the member opens its data:\n" + member.Log);

        using var again = new RawSession(member.Process.Port, 40_000);
        ballast = Fill(again, ballast, Large); // at most what a restart releases
        Assert.InRange(member.Metric("quorate_memory_limit_bytes"), 38 << 20, 39 << 20);
        again.CallOrThrow(Op.GetData, Op.PathWatch($"/n{batches - 1}-0", false));
        again.CallOrThrow(Op.Create, Op.CreateBody("/lock-", [], Acl.Open, EphemeralSequential));
        for (int batch = 0; batch < batches; batch++)
            Assert.Equal(0, Batch(again, Op.Delete, batch, size));
        Wait.Until(() => member.Metric("quorate_memory_used_bytes") < 16 << 20, "usage falls");
        Assert.True(Fill(again, 0, laterSize) > 22, member.Log);
    }

    [Fact]
    public void Every_port_refuses_data_with_its_reason_and_more_data_than_the_budget_still_opens()
    {
        using var member = new LimitedMember(Heap, "groups=shop=2,presence=1:gossip");
        string value = $"\"{new string('x', Large)}\"";
        Wait.Until(() => member.Ask(HttpMethod.Put, "/api/maps/m/first?group=shop", "1").Code == HttpStatusCode.OK, "the group serves");
        Wait.Until(() => member.Run("gossip", "put", "rooms", "a", "1", "--group", "presence").Code == 0, "the gossip group serves");
        int count = 0;
        for (; count < 37; count++)
            Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Put, $"/api/maps/m/{count}", value).Code);
        string status = member.Ask(HttpMethod.Get, "/api/status").Text;
        Assert.Contains("\"level\":\"warning\"", status.Replace(" ", "", StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.Contains("memory budget", status, StringComparison.Ordinal);

        member.Process.Stop();
        member.Process.Arguments = ["--set", "memoryBudget=8MiB"];
        member.Process.Start();
        Wait.Until(() => member.Process.ReadyLine is not null, "the member opens its data:\n" + member.Log);
        foreach (string path in (string[])["/api/maps/m/more", "/api/maps/m/more?group=shop"])
        {
            var (code, text) = member.Ask(HttpMethod.Put, path, "1");
            Assert.Equal(HttpStatusCode.ServiceUnavailable, code);
            Assert.Contains("the memory budget of member 1 is used up", text, StringComparison.Ordinal);
        }
        string refusal = member.Run("gossip", "put", "rooms", "b", "1", "--group", "presence").Text;
        Assert.Contains("the memory budget of member 1 is used up", refusal, StringComparison.Ordinal);
        Assert.Equal(0, member.Run("gossip", "remove", "rooms", "a", "--group", "presence").Code);
        Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Post, "/api/locks/night").Code);
        Assert.Equal(value, member.Ask(HttpMethod.Get, "/api/maps/m/0").Text);
        Wait.Until(() => member.Metric("quorate_writes_refused") == 1, "the metric reports refused writes");
        while (count > 0)
            Assert.Equal(HttpStatusCode.NoContent, member.Ask(HttpMethod.Delete, $"/api/maps/m/{--count}").Code);
        Wait.Until(() => member.Ask(HttpMethod.Put, "/api/maps/m/more", "1").Code == HttpStatusCode.OK, "writes work again");
    }

    [Fact]
    public void ZooKeeper_watches_are_refused_at_their_budget_and_return_when_their_client_leaves()
    {
        using var member = new LimitedMember(Heap);
        using var modest = new RawSession(member.Process.Port, 40_000);
        string Path(int number) => $"/{number}{new string('p', 100_000)}";
        using (var greedy = new RawSession(member.Process.Port, 40_000))
        {
            int count = 0;
            while (greedy.Call(Op.Exists, Op.PathWatch(Path(count), true)).Err != SystemError)
                Assert.True(++count < 100);
            Assert.Equal(47, count); // three quarters of 12 MiB, at twice the length of a path each
            modest.CallOrThrow(Op.Exists, Op.PathWatch("/zookeeper", true));
            Assert.NotEqual(SystemError, greedy.Call(Op.Exists, Op.PathWatch(Path(0), true)).Err);
        }
        Wait.Until(() => modest.Call(Op.Exists, Op.PathWatch(Path(1_000), true)).Err != SystemError, "the memory is released");
    }

    [Fact]
    public void Event_streams_that_are_not_read_are_limited()
    {
        using var member = new LimitedMember(Heap);
        Assert.Equal(6, Enumerable.Range(0, 128).Count(_ => member.TryWatch("m")));
        string value = $"\"{new string('x', Large)}\"";
        for (int i = 0; i < 30; i++)
            Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Put, $"/api/maps/m/{i % 10}", value).Code);
    }
}
