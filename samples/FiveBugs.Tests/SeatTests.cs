using Quorate;

namespace FiveBugs.Tests;

/// <summary>Sells a seat to one guest, under a lock.</summary>
internal sealed class Seats(QuorateClient quorate)
{
    private readonly QuorateMap<string, string> _guests = quorate.GetMap<string, string>("guests");

    // Wrong: a holder that pauses before its write can overwrite the next holder's guest.
    public async Task<bool> BookAsync(string seat, string guest)
    {
        await using var grant = await quorate.GetLock(seat).AcquireAsync();
        return await AssignAsync(_guests, seat, guest);
    }

    // Correct: the fence refuses the write of a former holder.
    public async Task<bool> BookFencedAsync(string seat, string guest)
    {
        await using var grant = await quorate.GetLock(seat).AcquireAsync();
        return await AssignAsync(_guests.FencedBy(grant), seat, guest);
    }

    private static async Task<bool> AssignAsync(QuorateMap<string, string> guests, string seat, string guest)
    {
        if (await guests.GetAsync(seat) is { } taken)
            return taken.Value == guest;
        await guests.SetAsync(seat, guest);
        return true;
    }
}

public sealed class SeatTests() : BugTests(QuorateFaults.LostLock)
{
    protected override async Task TestAsync(QuorateInMemoryCluster cluster, bool isCorrected)
    {
        bool[] results = await Task.WhenAll(BookAsync("ada"), BookAsync("bob"));

        Assert.Equal(1, results.Count(isBooked => isBooked));

        async Task<bool> BookAsync(string guest)
        {
            await using var quorate = cluster.Connect();
            var seats = new Seats(quorate);
            return await cluster.RetryAsync(() => isCorrected ? seats.BookFencedAsync("a1", guest) : seats.BookAsync("a1", guest));
        }
    }
}
