using Microsoft.Extensions.Time.Testing;
using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests a transaction whose ticket is from the future, as it is after the leader's clock has gone back.</summary>
public sealed class OvertakenTicketTests(KeyedMemberFixture member) : IClassFixture<KeyedMemberFixture>
{
    private const long FutureTicket = long.MaxValue - 1;

    [Fact]
    public async Task A_transaction_commits_although_lower_tickets_keep_arriving()
    {
        var time = new FakeTimeProvider();
        await using var client = new ConnectedClient(new QuorateClientOptions { ConnectionString = member.Address }) { Turns = new(time) };
        var map = (ConnectedMap<string, int>)client.GetMap<string, int>("overtaken");
        byte[] key = map.FindKey("k")!;
        var name = RowName.Of(map.Rows, key);
        var rows = new ReservedRows();
        rows.Add(name, TransactedRow.Updated(map.Rows, key));
        var share = rows.ToShares()[0];
        var kept = new KeptReservation(share, FutureTicket, 1, time.GetTimestamp());
        kept.ReleaseUnlessClaimed(time, static (_, _) => { });
        client.Turns.Hot.Add(name, kept);
        await SendAsync(share, TransactionOperation.Reserve, FutureTicket - 1);

        var committing = client
            .TransactAsync(async (tx, token) => tx.Set(map, "k", await tx.GetValueOrDefaultAsync(map, "k", token) + 1))
            .WaitAsync(Wait.Timeout);
        for (long rival = FutureTicket - 1; !committing.IsCompleted; rival--)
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
