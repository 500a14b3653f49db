namespace Quorate.Client.Tests.Examples;

/// <summary>Runs the example of docs/build/primitives/transactions.md that enforces a limit.</summary>
public class BookingPageTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task Ten_of_fifty_callers_get_a_place()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        bool[] results = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => BookAsync(i % 2 == 0 ? one : two, $"guest {i}")));

        Assert.Equal(10, results.Count(static hasPlace => hasPlace));
        Assert.True(await BookAsync(one, $"guest {Array.IndexOf(results, true)}"));
        Assert.Equal(10, await one.GetMap<string, string>("tour:guests").CountAsync());
        Assert.Equal(9, await one.GetCounter("tour:booked").DecrementAsync());
    }

    private static async Task<bool> BookAsync(QuorateClient quorate, string customer)
    {
        // printed
        var guests = quorate.GetMap<string, string>("tour:guests");
        var booked = quorate.GetCounter("tour:booked");
        bool hasPlace = await quorate.TransactAsync(
            async (transaction, cancellationToken) =>
            {
                if (await transaction.ContainsKeyAsync(guests, customer, cancellationToken))
                    return true;
                if (await transaction.GetAsync(booked, cancellationToken) >= 10)
                    return false;
                transaction.Add(booked, 1);
                transaction.Set(guests, customer, "booked");
                return true;
            }
        );
        // /printed
        return hasPlace;
    }
}
