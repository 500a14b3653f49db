using Microsoft.Extensions.Time.Testing;
using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests a transaction that later ones overtake, because the clocks that issue the tickets disagree.</summary>
public sealed class OvertakenTicketTests(KeyedMemberFixture member) : IClassFixture<KeyedMemberFixture>
{
    private const long FutureTicket = long.MaxValue - 1;

    /// <summary>Either the waiter's ticket is from before the clock went back, or the rivals' tickets are from a slower clock.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_transaction_commits_although_lower_tickets_keep_arriving(bool isFromFuture)
    {
        var time = new FakeTimeProvider();
        await using var client = new ConnectedClient(new QuorateClientOptions { ConnectionString = member.Address }) { Turns = new(time) };
        var map = (ConnectedMap<string, int>)client.GetMap<string, int>($"overtaken-{isFromFuture}");
        byte[] key = map.FindKey("k")!;
        var name = RowName.Of(map.Rows, key);
        var rows = new ReservedRows();
        rows.Add(name, TransactedRow.Updated(map.Rows, key));
        var share = rows.ToShares()[0];
        if (isFromFuture)
        {
            var kept = new KeptReservation(share, FutureTicket, time.GetTimestamp());
            kept.ReleaseUnlessClaimed(time, static (_, _) => { });
            client.Turns.Hot.Add(name, new(kept, 1, WasPrompt: false));
        }
        long rival = isFromFuture ? FutureTicket - 1 : DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds() << 20;
        await SendAsync(share, TransactionOperation.Reserve, rival);

        var committing = map.UpdateAsync("k", static old => (old?.Value ?? 0) + 1).WaitAsync(Wait.Timeout);
        for (; !committing.IsCompleted; rival--)
        {
            await SendAsync(share, TransactionOperation.Reserve, rival - 1);
            await SendAsync(share, TransactionOperation.Release, rival);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        await committing;
        Assert.Equal(1, await map.GetValueOrDefaultAsync("k"));
    }

    private static async Task SendAsync(TransactionShare share, TransactionOperation operation, long ticket)
    {
        var call = share.Begin();
        share.WriteParts(call.Arguments);
        call.Arguments.Int64(ticket);
        await call.Start((DataOperation)operation, "reserve", CancellationToken.None);
        call.Recycle();
    }
}
