namespace Quorate.Contract.Tests.Client;

/// <summary>Tests a client in an application that starves it of threads, descriptors or memory.</summary>
[Trait("Platform", "Linux")]
public sealed class MisbehavingHostTests
{
    private const int SessionSeconds = 4;

    [Fact]
    public Task A_loss_is_reported_without_resources_and_the_client_recovers() =>
        LoseAndRecoverAsync(
            Misbehavior.NoDescriptors,
            Misbehavior.NoMemory,
            Misbehavior.Signals | Misbehavior.BlockedPool | Misbehavior.BlockedLogger
        );

    [Theory, Trait("Tier", "Full")]
    [InlineData(Misbehavior.NoDescriptors | Misbehavior.ThrowingLogger), InlineData(Misbehavior.Throttling)]
    [InlineData(Misbehavior.NoMemory | Misbehavior.Signals), InlineData(Misbehavior.Signals)]
    [InlineData(Misbehavior.NoMemory | Misbehavior.NoDescriptors | Misbehavior.BlockedPool | Misbehavior.BlockedLogger)]
    public Task A_loss_is_reported_under_other_combinations(Misbehavior misbehavior) => LoseAndRecoverAsync(misbehavior);

    /// <summary>The allocation that fails first varies, and can be in a type's initializer. Each heap is released at another time.</summary>
    [Fact, Trait("Tier", "Full")]
    public async Task Each_of_many_clients_recovers_from_a_full_heap()
    {
        int aborted = 0;
        for (int round = 0; round < 25; round++)
            aborted += await TryLoseAndRecoverAsync([.. Enumerable.Repeat(Misbehavior.NoMemory, 6)], RecoverLaterAsync) ? 0 : 1;
        Assert.InRange(aborted, 0, 15);

        static async Task RecoverLaterAsync(TestApplication application, QuorateClient other, string name)
        {
            await Task.Delay(300 * int.Parse(name));
            await AssertRecoversAsync(application, other, name);
        }
    }

    [Fact]
    public async Task An_idle_client_keeps_its_lock_under_signals_and_throttling()
    {
        await using var cluster = await StartAsync();
        using var application = Connect(cluster);
        await application.RunAsync("lock a");
        await using var other = cluster.Connect();

        await application.MisbehaveAsync(Misbehavior.Signals | Misbehavior.Throttling | Misbehavior.NoDescriptors);

        Assert.Null(await other.GetLock("a").TryAcquireAsync(TimeSpan.FromSeconds(SessionSeconds + 2)));
        Assert.Equal(0, application.Count("lost a"));
    }

    [Fact]
    public async Task Three_blocked_callbacks_delay_no_other_while_no_thread_can_start()
    {
        await using var cluster = await StartAsync();
        using var application = Connect(cluster);
        for (int i = 0; i < 5; i++)
            await application.RunAsync($"lock-and-block {i}");
        int Reported() => Enumerable.Range(0, 5).Sum(i => application.Count($"lost {i}"));

        await application.MisbehaveAsync(Misbehavior.NoDescriptors);
        cluster[0].Kill();
        await application.Process.WaitUntilAsync(() => Reported() == 4);
        await application.Process.WaitForOutputAsync("no free file descriptor");
        Assert.Equal(4, Reported());

        await application.MisbehaveAsync(Misbehavior.None);
        await application.Process.WaitUntilAsync(() => Reported() == 5);
    }

    [Fact]
    public async Task Values_that_do_not_fit_for_a_while_end_neither_the_client_nor_its_work()
    {
        await using var cluster = await StartAsync();
        using var application = Connect(cluster);
        await BeginWorkAsync(application, "a");
        await using var other = cluster.Connect();

        await application.MisbehaveAsync(Misbehavior.LowMemory);
        for (int i = 0; i < 8; i++)
            await other.GetMap<string, byte[]>("a").SetAsync($"{i}", new byte[3_000_000]);
        await application.Process.WaitForOutputAsync("out of memory");

        await AssertRecoversAsync(application, other, "a");
    }

    [Fact]
    public async Task A_primitive_can_be_used_for_the_first_time_without_descriptors()
    {
        await using var cluster = await StartAsync();
        using var application = Connect(cluster);
        await application.RunAsync("lock a");

        await application.MisbehaveAsync(Misbehavior.NoDescriptors | Misbehavior.BlockedPool);
        await application.RunAsync("follow a");
        await application.MisbehaveAsync(Misbehavior.None);

        await application.WaitForAsync("following a");
    }

    [Fact]
    public async Task Canceling_removes_a_registration_whose_caller_waits_for_the_thread_pool()
    {
        await using var cluster = await StartAsync();
        using var application = Connect(cluster);
        await using var other = cluster.Connect();
        var map = other.GetMap<string, byte[]>("a");
        await application.RunAsync("set a first");
        await application.MisbehaveAsync(Misbehavior.BlockedPool);
        cluster[0].Pause(); // an answer that arrives before the caller awaits it would need no thread
        await application.RunAsync("register a");
        cluster[0].Resume();
        await Wait.UntilAsync(() => map.ContainsKeyAsync("registered"));

        await application.RunAsync("cancel");

        await Wait.UntilAsync(async () => !await map.ContainsKeyAsync("registered"));
        await application.MisbehaveAsync(Misbehavior.None);
        await application.WaitForAsync("canceled the registration");
    }

    [Fact, Trait("Tier", "Full")]
    public async Task An_application_whose_thread_pool_was_idle_recovers()
    {
        await using var cluster = await StartAsync();
        using var application = Connect(cluster);
        await BeginWorkAsync(application, "a");
        await application.WaitForIdleThreadAsync("TP Worker");

        await application.MisbehaveAsync(Misbehavior.NoDescriptors);
        await cluster[0].RestartAsync();
        await application.Process.WaitForOutputAsync("threw an exception");

        await using var other = cluster.Connect();
        await AssertRecoversAsync(application, other, "a");
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_continuing_leak_of_descriptors_is_logged_and_does_not_abort_an_idle_application()
    {
        await using var cluster = await StartAsync();
        using var application = ConnectQuietly(cluster);
        await application.RunAsync("lock a");
        await application.WaitForIdleThreadAsync("Tiered");
        await using var other = cluster.Connect();

        for (int second = 0; second < 10; second++) // an idle compiler thread exits after four
        {
            await application.MisbehaveAsync(Misbehavior.LeakedDescriptors);
            Assert.Null(await other.GetLock("a").TryAcquireAsync(TimeSpan.FromSeconds(1)));
            Assert.True(application.HasThread("Tiered"), application.Process.Tail());
        }

        cluster[0].Kill();
        await application.Process.WaitForOutputAsync("almost no free file descriptor");
    }

    [Fact, Trait("Tier", "Full")]
    public async Task An_idle_application_continues_to_work_after_it_has_leaked_every_descriptor()
    {
        await using var cluster = await StartAsync();
        using var application = ConnectQuietly(cluster);
        await BeginWorkAsync(application, "a");
        await application.WaitForIdleThreadAsync("TP Worker");
        await application.WaitForIdleThreadAsync("Tiered");

        await application.MisbehaveAsync(Misbehavior.LeakedDescriptors);
        await cluster[0].RestartAsync();

        await using var other = cluster.Connect();
        await other.GetWorkQueue<string>("a").AddAsync("an item");
        await application.WaitForAsync("worked on an item");
    }

    /// <summary>Repeats a run if the runtime aborts on the full heap (hosts.md §3), as .NET 8 does in up to one of 30.</summary>
    private static async Task LoseAndRecoverAsync(params Misbehavior[] misbehaviors)
    {
        for (int run = 1; !await TryLoseAndRecoverAsync(misbehaviors, AssertRecoversAsync); run++)
            Assert.True(run < 4, "Four runs in a row were aborted on the full heap.");
    }

    /// <summary>Runs one application for each misbehavior, and interrupts their member for longer than their sessions last.</summary>
    private static async Task<bool> TryLoseAndRecoverAsync(
        Misbehavior[] misbehaviors,
        Func<TestApplication, QuorateClient, string, Task> recover
    )
    {
        await using var cluster = await StartAsync();
        var applications = misbehaviors.Select(one => Connect(cluster, keepsThreads: one.HasFlag(Misbehavior.NoMemory))).ToList();
        Task ForEach(Func<TestApplication, int, Task> step) => Task.WhenAll(applications.Select(step));
        try
        {
            await ForEach(static (application, i) => BeginWorkAsync(application, $"{i}"));
            await ForEach(static (application, _) => application.RunAsync($"lock {application.Process.Pid}"));
            await ForEach((application, i) => application.MisbehaveAsync(misbehaviors[i]));

            cluster[0].Pause();
            await ForEach(static (application, i) => application.WaitForAsync($"lost {i}"));
            await ForEach(static (application, _) => application.WaitForAsync($"lost {application.Process.Pid}"));
            cluster[0].Resume();

            await using var other = cluster.Connect();
            await ForEach((application, i) => recover(application, other, $"{i}"));
            return true;
        }
        catch (Exception) when (applications.Where((_, i) => misbehaviors[i].HasFlag(Misbehavior.NoMemory)).Any(WasAborted))
        {
            return false;
        }
        finally
        {
            applications.ForEach(static application => application.Dispose());
        }
    }

    private static bool WasAborted(TestApplication application) =>
        application.Process.WaitForExit(5) && application.Process.ExitCode == 128 + ChildProcess.SigAbort;

    private static Task<ProcessCluster> StartAsync() =>
        ProcessCluster.StartAsync(1, new ClusterOptions { ElectionTimeoutMs = 300, Settings = ["maxSessionTimeout=2min"] });

    /// <summary>
    /// Uses a host name, because resolving it needs a thread. Selects the garbage collector without regions, because the default one can
    /// crash on a full heap (hosts.md §3).
    /// </summary>
    /// <param name="keepsThreads">Whether the pool's idle threads stay, because their exit would abort the process on a full heap.</param>
    private static TestApplication Connect(ProcessCluster cluster, bool keepsThreads = false) =>
        new(
            new MisbehavingHost(),
            [("DOTNET_GCName", "libclrgc.so"), ("DOTNET_ThreadPool_ThreadsToKeepAlive", keepsThreads ? "-1" : "0")],
            $"ConnectionStrings:quorate=localhost:{cluster[0].Port};sessionTimeout={SessionSeconds}s"
        );

    /// <summary>Pings rarely, so that the runtime soon has nothing left to compile.</summary>
    private static TestApplication ConnectQuietly(ProcessCluster cluster) =>
        new(new MisbehavingHost { HasCompilerThread = true }, $"ConnectionStrings:quorate=localhost:{cluster[0].Port};sessionTimeout=2min");

    private static async Task BeginWorkAsync(TestApplication application, string name)
    {
        foreach (string command in new[] { "work", "follow", "lead" })
            await application.RunAsync($"{command} {name}");
        await application.WaitForAsync("following " + name);
        await application.WaitForAsync("leading " + name);
    }

    private static async Task AssertRecoversAsync(TestApplication application, QuorateClient other, string name)
    {
        await application.MisbehaveAsync(Misbehavior.None);
        await other.GetWorkQueue<string>(name).AddAsync("an item");
        await application.WaitForAsync("worked on an item");
        await application.RunAsync($"set {name} last");
        await application.WaitForAsync("saw the last key of " + name);
        await application.Process.WaitUntilAsync(() => application.Count("leading " + name) > application.Count("lost " + name));
    }
}
