namespace Quorate.Client.Tests.Connected;

/// <summary>What else waits in lines, at a real member.</summary>
public class LinesTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Readers_share_and_a_writer_is_alone()
    {
        await using var client = member.Connect();
        var both = client.GetReaderWriterLock("both");
        await using var one = await both.AcquireReadLockAsync();
        await using var two = await both.AcquireReadLockAsync();
        Assert.Null(await both.TryAcquireWriteLockAsync(TimeSpan.Zero));
        var writing = both.AcquireWriteLockAsync();
        Assert.Null(await both.TryAcquireReadLockAsync(TimeSpan.Zero)); // it would pass the writer, who waits
        await one.DisposeAsync();
        Assert.False(writing.IsCompleted);
        await two.DisposeAsync();
        await using var writer = await writing.WaitAsync(s_long);
        Assert.Null(await both.TryAcquireReadLockAsync(TimeSpan.Zero));
        Assert.True(writer.Fence.Token > 0);
    }

    [Fact]
    public async Task A_writer_becomes_a_reader_with_no_writer_in_between()
    {
        await using var client = member.Connect();
        var both = client.GetReaderWriterLock("downgrade");
        await using var writer = await both.AcquireWriteLockAsync();
        var next = both.AcquireWriteLockAsync();
        await using var other = member.Connect();
        await Assert.ThrowsAsync<ArgumentException>(() => other.GetReaderWriterLock("downgrade").DowngradeAsync(writer));
        await Assert.ThrowsAsync<ArgumentException>(() => client.GetReaderWriterLock("another").DowngradeAsync(writer));
        await using (var reader = await both.DowngradeAsync(writer).WaitAsync(s_long))
        {
            Assert.Equal((false, true), (writer.IsHeld, reader.IsHeld));
            await writer.DisposeAsync().AsTask().WaitAsync(s_long); // it gives nothing back
            Assert.False(next.IsCompleted);
            await Assert.ThrowsAsync<QuorateLostException>(() => both.DowngradeAsync(writer));
        }
        await (await next.WaitAsync(s_long)).DisposeAsync();
    }

    [Fact]
    public async Task A_semaphore_has_so_many_permits()
    {
        await using var client = member.Connect();
        var three = client.GetSemaphore("three", 3);
        var held = new List<Grant>();
        for (int i = 0; i < 3; i++)
            held.Add(await three.AcquireAsync());
        Assert.Equal(0, await three.GetAvailableAsync());
        Assert.Null(await three.TryAcquireAsync(TimeSpan.Zero));
        await held[1].DisposeAsync();
        Assert.Equal(1, await three.GetAvailableAsync());
        await using var again = await three.TryAcquireAsync(TimeSpan.Zero);
        Assert.NotNull(again);
        var waits = three.AcquireAsync();
        var fourth = client.GetSemaphore("three", 4).AcquireAsync(); // a deployment raised the number, and the next in the line is let in
        await (await waits.WaitAsync(s_long)).DisposeAsync();
        await (await fourth.WaitAsync(s_long)).DisposeAsync();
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
