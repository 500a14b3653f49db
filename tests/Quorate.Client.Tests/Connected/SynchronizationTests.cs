namespace Quorate.Client.Tests.Connected;

/// <summary>Tests reader-writer locks, semaphores and elections against a real member.</summary>
public class SynchronizationTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Readers_share_the_lock_and_a_writer_is_exclusive()
    {
        await using var client = member.Connect();
        var readerWriter = client.GetReaderWriterLock("both");
        await using var one = await readerWriter.AcquireReadLockAsync();
        await using var two = await readerWriter.AcquireReadLockAsync();
        Assert.Null(await readerWriter.TryAcquireWriteLockAsync(TimeSpan.Zero));
        var writing = readerWriter.AcquireWriteLockAsync();
        Assert.Null(await readerWriter.TryAcquireReadLockAsync(TimeSpan.Zero)); // it would overtake the waiting writer
        await one.DisposeAsync();
        Assert.False(writing.IsCompleted);
        await two.DisposeAsync();
        await using var writer = await writing.WaitAsync(s_timeout);
        Assert.Null(await readerWriter.TryAcquireReadLockAsync(TimeSpan.Zero));
        Assert.True(writer.Fence.Token > 0);
    }

    [Fact]
    public async Task A_writer_becomes_a_reader_with_no_writer_in_between()
    {
        await using var client = member.Connect();
        var readerWriter = client.GetReaderWriterLock("downgrade");
        await using var writer = await readerWriter.AcquireWriteLockAsync();
        var next = readerWriter.AcquireWriteLockAsync();
        await using var other = member.Connect();
        await Assert.ThrowsAsync<ArgumentException>(() => other.GetReaderWriterLock("downgrade").DowngradeAsync(writer));
        await Assert.ThrowsAsync<ArgumentException>(() => client.GetReaderWriterLock("another").DowngradeAsync(writer));
        await using (var reader = await readerWriter.DowngradeAsync(writer).WaitAsync(s_timeout))
        {
            Assert.Equal((false, true), (writer.IsHeld, reader.IsHeld));
            await writer.DisposeAsync().AsTask().WaitAsync(s_timeout); // this releases nothing
            Assert.False(next.IsCompleted);
            await Assert.ThrowsAsync<QuorateLostException>(() => readerWriter.DowngradeAsync(writer));
        }
        await (await next.WaitAsync(s_timeout)).DisposeAsync();
    }

    [Fact]
    public async Task A_semaphore_grants_at_most_its_number_of_permits()
    {
        await using var client = member.Connect();
        var semaphore = client.GetSemaphore("three", 3);
        var held = new List<Grant>();
        for (int i = 0; i < 3; i++)
            held.Add(await semaphore.AcquireAsync());
        Assert.Equal(0, await semaphore.GetAvailableAsync());
        Assert.Null(await semaphore.TryAcquireAsync(TimeSpan.Zero));
        await held[1].DisposeAsync();
        Assert.Equal(1, await semaphore.GetAvailableAsync());
        await using var again = await semaphore.TryAcquireAsync(TimeSpan.Zero);
        Assert.NotNull(again);
        var waiting = semaphore.AcquireAsync();
        var fourth = client.GetSemaphore("three", 4).AcquireAsync(); // the higher limit admits the next waiter
        await (await waiting.WaitAsync(s_timeout)).DisposeAsync();
        await (await fourth.WaitAsync(s_timeout)).DisposeAsync();
        foreach (var grant in held)
            await grant.DisposeAsync();
    }

    [Fact]
    public async Task A_leader_that_fails_is_followed_by_the_next_term()
    {
        await using var client = member.Connect();
        var election = client.GetElection("billing", "10.0.0.7:80");
        var terms = new List<long>();
        await election.RunAsync(
            async (leadership, token) =>
            {
                terms.Add(leadership.Term);
                Assert.Equal("10.0.0.7:80", (await election.GetLeaderAsync(token))?.Name);
                if (terms.Count == 1)
                    throw new InvalidOperationException("it fails once");
            }
        );
        Assert.Equal(2, terms.Count);
        Assert.True(terms[0] < terms[1]);
        Assert.Null(await election.GetLeaderAsync());
        await using var next = await election.CampaignAsync();
        Assert.True(next.Term > terms[1]);
    }
}
