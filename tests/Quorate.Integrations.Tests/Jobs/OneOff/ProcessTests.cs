using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class ProcessTests : LetterHost
{
    private static readonly ClusterOptions s_shortSessions = new() { Settings = ["maxSessionTimeout=4000"], ElectionTimeoutMs = 500 };

    [Fact, Trait("Platform", "Linux")]
    public async Task Killing_a_worker_and_the_leader_loses_no_job_and_starts_no_canceled_one()
    {
        await using var cluster = await ProcessCluster.StartAsync(3, s_shortSessions);
        await using var client = QuorateClient.Create(cluster.Servers);
        var jobs = new QuorateJobs(client);
        using var victim = new TestApplication($"ConnectionStrings:quorate={cluster.Servers}", "letters=-1");
        for (int i = 0; i < 100; i++)
            Assert.True(await jobs.TryEnqueueAsync($"{i}", new Letter($"{i}"), TimeSpan.FromMilliseconds(i < 20 ? 0 : 50 * i)));
        await victim.WaitForAsync("began 0");
        for (int i = 10; i < 100; i += 10)
            Assert.True(await jobs.CancelAsync($"{i}"));
        using var survivor = new TestApplication($"ConnectionStrings:quorate={cluster.Servers}", "letters=100");
        await survivor.WaitForAsync("began 11");

        victim.Process.Kill();
        (await cluster.LeaderAsync()).Kill();

        await survivor.WaitForAsync("finished 0");
        await WaitUntilNothingIsLeftAsync(client);
        Assert.All(Enumerable.Range(1, 99), i =>
            Assert.True(i % 10 == 0 ? survivor.Count($"began {i}") == 0 : survivor.Count($"finished {i}") > 0)
        );
    }

    [Fact, Trait("Platform", "Linux")]
    public async Task A_job_whose_worker_was_killed_can_be_canceled_before_its_next_attempt()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, s_shortSessions);
        await using var client = QuorateClient.Create(cluster.Servers);
        var (jobs, queue) = (new QuorateJobs(client), client.GetWorkQueue<byte[]>(Queue.Name));
        using var victim = new TestApplication($"ConnectionStrings:quorate={cluster.Servers}", "letters=-1");
        Assert.True(await jobs.TryEnqueueAsync("ada", Ada));
        await victim.WaitForAsync("began ada");
        Assert.False(await jobs.CancelAsync("ada"));

        victim.Process.Kill();
        await Wait.UntilAsync(async () => await queue.ReadAllAsync().AllAsync(static item => item.State != WorkItemState.Taken));

        Assert.True(await jobs.CancelAsync("ada"));
    }

    [Fact]
    public async Task A_restored_backup_has_the_running_and_the_delayed_jobs_with_their_ids_and_times()
    {
        using var directory = new TemporaryDirectory();
        var end = new TaskCompletionSource();
        Work = (_, token) => end.Task.WaitAsync(token);
        await using (var cluster = await ProcessCluster.StartAsync(1, s_shortSessions))
        {
            var host = await StartSenderAsync(static o => o.RetryDelay = TimeSpan.Zero, servers: cluster.Servers);
            var jobs = host.Services.GetRequiredService<QuorateJobs>();
            Assert.True(
                await jobs.TryEnqueueAsync("a", Ada)
                    && await jobs.TryEnqueueAsync("b", Bob, Hour)
                    && await jobs.TryEnqueueAsync("c", Bob, Hour)
            );
            await Wait.UntilAsync(() => Sent.Length == 1);
            await using var file = File.Create(directory.PathOf("backup"));
            await host.Services.GetRequiredService<QuorateClient>().BackupAsync(file);
            end.SetResult();
            await host.StopAsync();
        }
        await using var restored = ProcessCluster.Create(1, s_shortSessions);
        TestedCommand.Run("restore", directory.PathOf("backup"), "--data", restored[0].Data).AssertSuccess();
        await restored.StartAllAsync();
        await using var client = QuorateClient.Create(restored.Servers);

        Assert.True(await new QuorateJobs(client).CancelAsync("c"));
        Clock.Advance(Hour);
        var next = await StartSenderAsync(servers: restored.Servers);

        await WaitUntilNothingIsLeftAsync(client);
        Assert.Equal(["a", "a", "b"], Attempts.Select(static attempt => attempt.Context.JobId).Order());
        await next.StopAsync();
    }

    [Fact]
    public async Task A_backlog_leaves_memory_to_other_data_and_is_canceled_and_run_while_the_budget_is_used_up()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, "memoryBudget=4MiB");
        await using var client = QuorateClient.Create(cluster.Servers);
        var (jobs, other) = (new QuorateJobs(client), client.GetMap<int, byte[]>("other"));
        var host = await StartSenderAsync(static o => o.MaxAttempts = 1, servers: cluster.Servers);
        await Wait.UntilAsync(() => jobs.PauseAsync("Letter"));
        string delayed = await jobs.EnqueueAsync(Ada, Hour);

        int accepted = await FillAsync(_ => jobs.EnqueueAsync(new Letter(new('x', 30_000))));
        Assert.NotEqual(0, await FillAsync(i => other.SetAsync(i, new byte[30_000])));
        Assert.True(await jobs.CancelAsync(delayed) && await jobs.ResumeAsync("Letter"));

        await WaitUntilNothingIsLeftAsync(client);
        Assert.Equal(accepted, Sent.Length);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_backlog_that_becomes_due_at_once_leaves_memory_to_other_data()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, "memoryBudget=4MiB");
        await using var client = QuorateClient.Create(cluster.Servers);
        var jobs = new QuorateJobs(client, Clock);
        await FillAsync(_ =>
            client.TransactAsync(
                (transaction, token) => Task.WhenAll(Enumerable.Range(0, 100).Select(_ => jobs.EnqueueAsync(transaction, Ada, Hour, token)))
            )
        );
        Assert.True(await jobs.PauseAsync("Letter"));
        Clock.Advance(Hour);

        var host = await StartSenderAsync(static o => o.Parallelism = 50, servers: cluster.Servers);
        await Wait.UntilAsync(() => Log.Contains("Cannot dispatch the jobs Letter"));

        await client.GetMap<int, int>("other").SetAsync(1, 1);
        long delayed = Assert.Single(await jobs.ListAsync()).Delayed;
        Assert.True(await jobs.ResumeAsync("Letter"));
        await Wait.UntilAsync(async () => Assert.Single(await jobs.ListAsync()).Delayed < delayed);
        await host.StopAsync();
    }

    [Fact]
    public async Task The_errors_of_a_backlog_are_only_logged_when_memory_is_short()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, "memoryBudget=4MiB");
        await using var client = QuorateClient.Create(cluster.Servers);
        var (jobs, dead) = (new QuorateJobs(client), client.GetWorkQueue<byte[]>(Queue.Name).DeadLetters);
        await jobs.EnqueueAsync(Ada);
        await FillAsync(_ => jobs.EnqueueAsync(new Letter(new('x', 30_000)), 24 * Hour));
        Work = static (_, _) => throw new IOException("The mail server is down.");

        var host = await StartSenderAsync(static o => o.MaxAttempts = 1, servers: cluster.Servers);
        await Wait.UntilAsync(async () => await dead.CountAsync() == 1 && Log.Contains("failed in attempt 1 of 1"));

        Assert.Null((await dead.ReadAllAsync().SingleAsync()).LastError);
        await host.StopAsync();
    }

    [Fact]
    public async Task The_command_manages_the_jobs_of_a_scope_with_its_permissions_and_is_audited()
    {
        using var directory = new TemporaryDirectory();
        var (users, audit) = (directory.PathOf("users"), directory.PathOf("audit"));
        await File.WriteAllTextAsync(users, "anyone - read=jobs.shop: write=jobs.shop: hold=jobs.shop:\n");
        await using var cluster = await ProcessCluster.StartAsync(1, $"users={users}", $"auditLog={audit}");
        ProcessResult Run(params string[] arguments) =>
            TestedCommand.Run(["jobs", .. arguments, "--scope", "shop", "--servers", cluster.Servers]);
        var host = await StartSenderAsync(add: static s => s.AddQuorateJobScope("shop"), servers: cluster.Servers);
        var jobs = host.Services.GetRequiredService<QuorateJobs>();
        foreach (var (hours, id) in ((string[])["now", "a", "b/1", "c"]).Index())
            Assert.True(await jobs.TryEnqueueAsync(id, Ada, hours * Hour));
        await Wait.UntilAsync(() => Sent.Length == 1);
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => jobs.InScope("other").EnqueueAsync(Ada, Hour));
        await host.StopAsync();

        Assert.Matches("(?s)Letter: one-off.*next run +2026-03-27T01:00:30Z.*pending 3.*delayed +3", Run().AssertSuccess());
        Assert.Equal((0, 3), (Run("cancel", "a").Code, Run("cancel", "a").Code));
        Run("replace", "c", "--arguments", """{"to":"eve"}""").AssertSuccess();
        Assert.Matches("(?s)c: Letter.*state +delayed.*due +2026-03-27T03:00:30Z.*attempts +0", Run("status", "c").AssertSuccess());
        Assert.Equal((0, 3, 3), (Run("stop", "c").Code, Run("status", "c").Code, Run("replace", "c", "--delay", "1h").Code));
        Assert.Matches("^[^\n]*without arguments[^\n]*\n$", Run("run", "Letter").Error);
        Run("remove", "Letter").AssertSuccess();

        await using var client = QuorateClient.Create(cluster.Servers);
        Assert.Empty(await client.ListPrimitivesAsync("jobs.shop:on").ToListAsync());
        await Wait.UntilAsync(() => File.ReadAllText(audit).Contains("jobs.shop:remove:Letter"));
        Assert.All(["cancel", "replace", "stop"], action => Assert.Contains($"jobs.shop:{action}:Letter", File.ReadAllText(audit)));
    }

    [Fact]
    public async Task HTTP_lists_and_cancels_jobs()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using var client = QuorateClient.Create(cluster.Servers);
        using var http = cluster[0].CreateHttpClient();
        var jobs = new QuorateJobs(client).InScope("shop");
        Assert.True(await jobs.TryEnqueueAsync("a", Ada, Hour) && await jobs.TryEnqueueAsync("b/1", Bob, Hour));

        foreach (var (path, status) in new[] { ("b%2F1/cancel", 204), ("b%2F1/cancel", 404), ("Letter/run", 400) })
            Assert.Equal(status, (int)(await http.PostAsync($"/api/jobs/{path}?scope=shop", null)).StatusCode);
        Assert.Equal(1, (int)JsonNode.Parse(await http.GetStringAsync("/api/jobs"))!["jobs"]![0]!["delayed"]!);
    }

    [Fact]
    public async Task HTTP_shows_replaces_and_stops_a_job_and_a_reader_may_only_see_it()
    {
        using var directory = new TemporaryDirectory();
        string users = directory.PathOf("users");
        const string All = "read=jobs.shop: write=jobs.shop: hold=jobs.shop:";
        string secret = QuickSecret.Of("password");
        await File.WriteAllLinesAsync(users, [$"anyone - {All}", $"writer {secret} {All}", $"reader {secret} read=jobs.shop:"]);
        await using var cluster = await ProcessCluster.StartAsync(1, $"users={users}", "httpChanges=users");
        await using var client = QuorateClient.Create(cluster.Servers);
        using var http = cluster[0].CreateHttpClient();
        await SignInAsync(http, "writer");
        var jobs = new QuorateJobs(client).InScope("shop");
        Assert.True(await jobs.TryEnqueueAsync("a", Ada, Hour) && await jobs.TryEnqueueAsync("b/1", Bob));
        async Task<int> PostAsync(string path, string body = "")
        {
            using var content = new StringContent(body, null, "application/json");
            return (int)(await http.PostAsync($"/api/jobs/{path}scope=shop", content)).StatusCode;
        }

        Assert.Equal((400, 400), (await PostAsync("b%2F1/replace?"), await PostAsync("b%2F1/replace?", "5")));
        Assert.Equal((204, 204), (await PostAsync("b%2F1/replace?", """{"to":"eve"}"""), await PostAsync("b%2F1/replace?delay=1h&")));
        Assert.Equal((204, 400), (await PostAsync("a/replace?delay=0s&"), await PostAsync("a/replace?delay=-1s&")));
        Assert.Equal(QuorateJobState.Queued, (await jobs.GetStatusAsync("a"))!.State);
        Assert.Equal((204, 404), (await PostAsync("a/stop?"), await PostAsync("a/stop?")));
        Assert.Equal("eve", (await client.GetMap<string, Letter>((await jobs.ListAsync())[0].ArgumentsMapName!).GetAsync("b/1"))!.Value.To);

        await SignInAsync(http, "reader");
        Assert.Equal((403, 403), (await PostAsync("b%2F1/replace?delay=1h&"), await PostAsync("b%2F1/stop?")));
        Assert.Equal("delayed", (string?)JsonNode.Parse(await http.GetStringAsync("/api/jobs/b%2F1/status?scope=shop"))!["state"]);
    }

    private static async Task SignInAsync(HttpClient http, string user)
    {
        http.DefaultRequestHeaders.Remove("Quorate-Token");
        using var response = await http.PostAsJsonAsync("/api/login", new { user, password = "password" });
        http.DefaultRequestHeaders.Add("Quorate-Token", (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["token"]);
    }

    private static async Task<int> FillAsync(Func<int, Task> add)
    {
        int count = 0;
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (; count < 1_000; count++)
                await add(count);
        });
        return count;
    }
}
