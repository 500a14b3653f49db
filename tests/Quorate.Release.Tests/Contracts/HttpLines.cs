namespace Quorate.Release.Tests.Contracts;

/// <summary>Describes the HTTP API of the tested command, by starting each kind of member and sending it <see cref="Requests"/>.</summary>
internal static class HttpLines
{
    /// <summary>This field is null until a member has measured its load, about a second after its start.</summary>
    private const string MeasuredLoad = ".members[].freeBytes is a number";

    public static async Task<string[]> OfTestedCommandAsync()
    {
        var lines = await Task.WhenAll(
            DescribeAsync("raft", ["--members", EmbeddedCluster.MemberList(1)], DescribeMembershipAsync),
            DescribeAsync("caspaxos", ["--protocol", "caspaxos"], (_, probe) =>
                probe.DescribeAsync([.. Requests.EveryMember, .. Requests.Registers])
            ),
            DescribeAsync("totem", ["--protocol", "totem", "--totem", "agreed"], (_, probe) =>
                probe.DescribeAsync([.. Requests.EveryMember, .. Requests.Ring])
            ),
            DescribeAsync("groups", [], DescribeDataAsync),
            DescribeAsync(
                "login",
                ["--storage", "disk", "--set", "segmentBytes=33554432", "--set", "httpChanges=operator"],
                DescribeLoginAsync
            )
        );
        return [.. lines.SelectMany(static part => part)];
    }

    private static async Task<IEnumerable<string>> DescribeAsync(
        string label,
        string[] flags,
        Func<ProcessCluster, HttpProbe, Task<List<string>>> describe
    )
    {
        string[] arguments = flags.Contains("--storage") ? flags : ["--storage", "memory", .. flags];
        var options = new ClusterOptions { Arguments = arguments, ElectionTimeoutMs = null };
        await using var cluster = ProcessCluster.Create(1, options);
        var member = cluster[0];
        member.Start();
        await member.Process.WaitUntilAsync(() => member.ReadyLine is not null);
        Assert.Matches(@"^ready: id=1 zookeeper=\S+ http=127\.0\.0\.1:\d+$", member.ReadyLine); // Scripts wait for this line.
        using var probe = new HttpProbe(member);
        return (await describe(cluster, probe)).Select(line => $"{label}: {line}");
    }

    private static async Task<List<string>> DescribeMembershipAsync(ProcessCluster cluster, HttpProbe probe)
    {
        await probe.WaitForAsync("/api/status", MeasuredLoad);
        var lines = await probe.DescribeAsync(Requests.EveryMember);
        probe.Values["peer"] = $"127.0.0.1:{Ports.Free()}"; // This replaces the member's own address, which the status has set.
        lines.AddRange(await probe.DescribeAsync(Requests.Membership));
        return lines;
    }

    private static async Task<List<string>> DescribeDataAsync(ProcessCluster cluster, HttpProbe probe)
    {
        cluster.Run("groups", "create", "orders", "--partitions", "2").AssertSuccess();
        await probe.WaitForAsync("/api/status", MeasuredLoad);

        // The member samples its partitions once per second. A sample from during the creation of the group lacks their voters.
        await probe.WaitForAsync("/metrics", "quorate_partition_voters_available gauge");
        var lines = await probe.DescribeAsync([.. Requests.Data, .. Requests.EveryMember, .. Requests.Znodes]);

        await using var client = QuorateClient.Create(cluster.Servers);
        await FillWorkQueueAsync(client);
        var held = await client.GetLock("held").AcquireAsync(); // A request breaks this lock.
        await probe.WaitForAsync("/api/overview", ".samples[].time is a number");
        await probe.WaitForAsync("/api/overview", ".members[].memoryBudget is a number"); // The first measured load can lack it.
        lines.AddRange(await probe.DescribeAsync(Requests.Management));
        GC.KeepAlive(held); // A collected grant releases its lock.
        lines.AddRange(await probe.DescribeAsync(Requests.Services));
        lines.AddRange(await probe.DescribeOpenApiAsync());
        return lines;
    }

    /// <summary>Signs in with the operator's key, which a member creates if it has a data directory and restricts changes.</summary>
    private static async Task<List<string>> DescribeLoginAsync(ProcessCluster cluster, HttpProbe probe)
    {
        probe.Values["operatorKey"] = (await File.ReadAllTextAsync(Path.Join(cluster[0].Data, "operator.key"))).Trim();
        return await probe.DescribeAsync(Requests.Login);
    }

    /// <summary>Leaves three dead letters and one available item in the queue "jobs".</summary>
    private static async Task FillWorkQueueAsync(QuorateClient client)
    {
        var jobs = client.GetWorkQueue<int>("jobs", new WorkQueueOptions { MaxAttempts = 1 });
        await jobs.AddRangeAsync([1, 2, 3, 4]);
        for (int i = 0; i < 3; i++)
        {
            await using var item = await jobs.TakeAsync();
            await item.ReportErrorAsync("failed");
        }
    }
}
