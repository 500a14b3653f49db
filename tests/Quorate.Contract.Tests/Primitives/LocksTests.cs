using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Contract.Tests.Primitives;

/// <summary>
/// docs/build/primitives/locks.md. Lost sessions are in <see cref="Client.OutageTests"/>, killed holders in Interop's TypedTests, and full
/// disks in Client.Tests' FullDisksTests.
/// </summary>
public sealed class LocksTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(Groups))]
    public async Task A_lock_is_granted_in_request_order_and_each_token_is_higher(string group)
    {
        QuorateGroup[] clients = [Connect(group), Connect(group)];
        var holder = await clients[0].GetLock(Name).AcquireAsync(Stop);
        var waiters = new List<Task<ExclusiveGrant>>();
        for (int i = 0; i < 6; i++)
        {
            waiters.Add(clients[i % 2].GetLock(Name).AcquireAsync(Stop));
            await FlushAsync(clients[i % 2]);
        }
        while (waiters.Count > 0)
        {
            Assert.DoesNotContain(waiters, waiter => waiter.IsCompleted);
            long before = holder.Fence.Token;
            await holder.DisposeAsync();
            Assert.False(holder.IsHeld);
            Assert.Same(waiters[0], await Task.WhenAny(waiters));
            holder = await waiters[0];
            waiters.RemoveAt(0);
            Assert.True(holder.Fence.Token > before);
        }
        await holder.DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Readers_share_and_do_not_pass_a_waiting_writer(string group)
    {
        var client = Connect(group);
        var rw = client.GetReaderWriterLock(Name);
        await using var first = await rw.AcquireReadLockAsync(Stop);
        await using var second = await rw.AcquireReadLockAsync(Stop);
        var writing = rw.AcquireWriteLockAsync(Stop);
        var reading = rw.AcquireReadLockAsync(Stop);
        Assert.Null(await rw.TryAcquireReadLockAsync(TimeSpan.Zero, Stop));
        await first.DisposeAsync();
        await second.DisposeAsync();
        await using (await writing)
        {
            await FlushAsync(client);
            Assert.False(reading.IsCompleted);
        }
        await (await reading).DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_downgrade_lets_no_other_writer_in_between(string group)
    {
        var client = Connect(group);
        var rw = client.GetReaderWriterLock(Name);
        var writer = await rw.AcquireWriteLockAsync(Stop);
        var next = rw.AcquireWriteLockAsync(Stop);
        await using (var reader = await rw.DowngradeAsync(writer, Stop))
        {
            await FlushAsync(client);
            Assert.Equal((false, true, false), (writer.IsHeld, reader.IsHeld, next.IsCompleted));
        }
        await (await next).DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task No_lock_is_reentrant_and_a_try_that_timed_out_leaves_the_wait_queue(string group)
    {
        var client = Connect(group);
        var (mutex, rw) = (client.GetLock(Name), client.GetReaderWriterLock(Name));
        await using var writer = await rw.AcquireWriteLockAsync(Stop);
        Assert.Null(await rw.TryAcquireReadLockAsync(TimeSpan.Zero, Stop));
        await using (await mutex.AcquireAsync(Stop))
            Assert.Null(await mutex.TryAcquireAsync(TimeSpan.FromMilliseconds(50), Stop));
        await using var again = await mutex.TryAcquireAsync(TimeSpan.Zero, Stop);
        Assert.NotNull(again);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_canceled_request_has_taken_nothing_even_if_it_crosses_with_the_grant(string group)
    {
        var (mutex, other) = (Connect(group).GetLock(Name), Connect(group).GetLock(Name));
        for (int round = 0; round < 20; round++)
        {
            var held = await other.AcquireAsync(Stop); // hangs if an earlier round kept the lock
            using var cancel = new CancellationTokenSource();
            var asked = mutex.AcquireAsync(cancel.Token);
            var released = held.DisposeAsync().AsTask();
            cancel.CancelAfter(round % 5);
            var failure = await Record.ExceptionAsync(async () => await (await asked).DisposeAsync());
            Assert.True(failure is null or OperationCanceledException, failure?.ToString());
            await released;
        }
        await (await other.AcquireAsync(Stop)).DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_semaphore_has_the_permits_stated_last_and_a_lower_number_revokes_none(string group)
    {
        var client = Connect(group);
        var (one, two, three) = (client.GetSemaphore(Name, 1), client.GetSemaphore(Name, 2), client.GetSemaphore(Name, 3));
        await using var first = await two.AcquireAsync(Stop);
        await using var second = await two.AcquireAsync(Stop);
        Assert.Null(await two.TryAcquireAsync(TimeSpan.Zero, Stop));
        await using var third = await three.AcquireAsync(Stop);
        var fourth = one.AcquireAsync(Stop);
        await first.DisposeAsync();
        await second.DisposeAsync();
        await FlushAsync(client);
        Assert.Equal((true, false, 0), (third.IsHeld, fourth.IsCompleted, await one.GetAvailableAsync(Stop)));
        await third.DisposeAsync();
        await (await fourth).DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task The_client_the_command_and_http_show_the_holder(string group)
    {
        var mutex = Connect(options => options.ClientName = "billing").GetGroup(group).GetLock(Name);
        Assert.Null(await mutex.GetHolderAsync(Stop));
        await using var grant = await mutex.AcquireAsync(Stop);
        var holder = await mutex.GetHolderAsync(Stop);
        Assert.Equal(("billing", grant.Fence.Token), (holder!.Name, holder.Token));
        Assert.Contains("billing", Cluster.Run("holder", "lock", Name, "--group", group).Output);
        using var http = Cluster[0].CreateHttpClient();
        Assert.Contains("billing", await http.GetStringAsync($"/api/locks/{Name}?group={group}", Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Disposing_the_client_fires_Lost_and_frees_the_lock(string group)
    {
        var client = Connect();
        var grant = await client.GetGroup(group).GetLock(Name).AcquireAsync(Stop);
        await client.DisposeAsync();
        await Wait.UntilAsync(() => grant.Lost.IsCancellationRequested);
        Assert.False(grant.IsHeld);
        await grant.DisposeAsync();
        await (await Connect(group).GetLock(Name).AcquireAsync(Stop)).DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_forgotten_grant_is_released_and_logged(string group)
    {
        var log = new ClientLog();
        var mutex = Connect(options => options.LoggerFactory = log).GetGroup(group).GetLock(Name);
        Assert.True(await Task.Run(async () => (await mutex.AcquireAsync(Stop)).IsHeld));
        await Wait.UntilAsync(() =>
        {
            GC.Collect();
            return log.Count(2003, Name) > 0;
        });
        await (await mutex.AcquireAsync(Stop)).DisposeAsync();
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Failed_work_of_a_leader_is_logged_and_gets_a_new_term_after_a_pause_that_doubles(string group)
    {
        var log = new ClientLog();
        var terms = new List<(long Term, long At)>();
        await Connect(options => options.LoggerFactory = log)
            .GetGroup(group)
            .GetElection(Name)
            .RunAsync(
                (leadership, _) =>
                {
                    terms.Add((leadership.Term, Environment.TickCount64));
                    return terms.Count < 3 ? throw new InvalidDataException("bad bill") : Task.CompletedTask;
                },
                Stop
            );
        Assert.True(terms[0].Term < terms[1].Term && terms[1].Term < terms[2].Term);
        Assert.True(terms[1].At - terms[0].At >= 180 && terms[2].At - terms[1].At >= 380, string.Join(' ', terms)); // timers are coarse
        await Wait.UntilAsync(() => log.Count(2004, "bad bill") == 2);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Followers_of_an_election_see_each_leader(string group)
    {
        var client = Connect(group);
        await using var leaders = client.GetElection(Name).FollowLeaderAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Null(await leaders.NextAsync());
        foreach (string candidate in new[] { "first", "second" })
        {
            await using (await client.GetElection(Name, candidate).CampaignAsync(Stop))
            {
                Assert.Equal(candidate, (await leaders.NextAsync())?.Name);
                Assert.Equal(candidate, (await client.GetElection(Name).GetLeaderAsync(Stop))?.Name);
            }
            Assert.Null(await leaders.NextAsync());
        }
    }

    [Fact]
    public async Task A_leader_service_that_has_finished_stays_the_leader_until_its_host_stops()
    {
        var firstRuns = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var secondRuns = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var first = await StartHostAsync("first", firstRuns);
        await firstRuns.Task.WaitAsync(Stop);
        using var second = await StartHostAsync("second", secondRuns);
        Assert.Equal("first", (await Connect().GetElection(Name).GetLeaderAsync(Stop))?.Name);
        Assert.False(secondRuns.Task.IsCompleted);
        await first.StopAsync(Stop);
        await secondRuns.Task.WaitAsync(Stop);
        await second.StopAsync(Stop);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_candidate_has_at_most_1024_bytes(string group)
    {
        var client = Connect(group);
        await using var leader = await client.GetElection(Name, Names.Text(1024)).CampaignAsync(Stop);
        Assert.Equal(Names.Text(1024), (await client.GetElection(Name).GetLeaderAsync(Stop))?.Name);
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetElection(Name, Names.Text(1025)).CampaignAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task GetAvailableAsync_counts_holders_up_to_1_MiB(string group)
    {
        const int Holders = 2047,
            NameBytes = 512 - 41; // a holder takes 41 bytes and its name
        var semaphore = Connect(options => options.ClientName = Names.Text(NameBytes)).GetGroup(group).GetSemaphore(Name, 3000);
        var grants = await Task.WhenAll(Enumerable.Range(0, Holders).Select(_ => semaphore.AcquireAsync(Stop)));
        Assert.Equal(3000 - Holders, await semaphore.GetAvailableAsync(Stop));
        await using var last = await semaphore.AcquireAsync(Stop);
        await Assert.ThrowsAsync<QuorateException>(() => semaphore.GetAvailableAsync(Stop));
        Assert.All(grants, grant => Assert.True(grant.IsHeld));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_lease_over_http_lasts_at_most_24_hours(string group)
    {
        using var http = Cluster[0].CreateHttpClient();
        using var tooLong = await http.PostAsync($"/api/locks/{Name}?group={group}&lease=86401s", null, Stop);
        using var longest = await http.PostAsync($"/api/locks/{Name}?group={group}&lease=86400s", null, Stop);
        Assert.Equal((HttpStatusCode.BadRequest, true), (tooLong.StatusCode, longest.IsSuccessStatusCode));
    }

    private async Task<IHost> StartHostAsync(string name, TaskCompletionSource runs)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:quorate"] = $"{Cluster.Servers};clientName={name};sessionTimeout=00:01:00";
        builder.Services.AddSingleton(runs).AddQuorateClient().AddLeaderService<ShortService>(Name);
        var host = builder.Build();
        await host.StartAsync(Stop);
        return host;
    }

    private sealed class ShortService(TaskCompletionSource runs) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            runs.SetResult();
            return Task.CompletedTask;
        }
    }
}
