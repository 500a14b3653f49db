namespace Quorate.Client.Tests.Examples;

/// <summary>Runs the examples of the pages about queues and transactions.</summary>
public class WorkPageTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private sealed record Mail(string To);

    private sealed record Order(string Article);

    [Fact]
    public async Task Mails_are_sent()
    {
        await using var quorate = member.Connect();
        using var stop = new CancellationTokenSource();
        var stopping = stop.Token;
        string sent = "";
        Task SendAsync(Mail mail, CancellationToken cancellationToken)
        {
            sent = mail.To;
            stop.CancelAfter(1);
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }

        try
        {
            // printed
            var mails = quorate.GetWorkQueue<Mail>("mails");
            await mails.AddAsync(new Mail("ada@example.org"));
            await mails.RunAsync(
                parallelism: 4,
                async (item, cancellationToken) =>
                {
                    await SendAsync(item.Value, cancellationToken); // returning completes the item; throwing retries it later
                },
                stopping
            );
            // /printed
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested) { }
        Assert.Equal("ada@example.org", sent);
    }

    [Fact]
    public async Task A_log_is_read()
    {
        await using var quorate = member.Connect();
        using var stop = new CancellationTokenSource();
        var stopping = stop.Token;
        var used = new List<(string, long)>();
        void Use(string value, long missed)
        {
            used.Add((value, missed));
            stop.Cancel();
        }

        try
        {
            // printed
            var events = quorate.GetLog<string>("events");
            await events.AppendAsync("order 7 was paid");
            await foreach (var record in events.ReadAsync(from: 1, stopping))
                Use(record.Value, record.Missed);
            // /printed
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested) { }
        Assert.Equal([("order 7 was paid", 0)], used);
    }

    [Fact]
    public async Task A_transaction_sells_a_bolt()
    {
        await using var quorate = member.Connect();
        var articles = quorate.GetMap<string, int>("shop:articles");
        var orders = quorate.GetMap<long, Order>("shop:orders");
        var mails = quorate.GetWorkQueue<Mail>("shop:mails");
        await articles.SetAsync("bolt", 1);
        async Task<bool> Sell(long id, string customer)
        {
            // printed
            bool isSold = await quorate.TransactAsync(
                async (transaction, cancellationToken) =>
                {
                    var stock = await transaction.GetAsync(articles, "bolt", cancellationToken);
                    if (stock is null or { Value: 0 })
                        return false;
                    transaction.Set(articles, "bolt", stock.Value - 1);
                    transaction.Set(orders, id, new Order("bolt"));
                    transaction.Add(mails, new Mail(customer));
                    return true;
                }
            );
            // /printed
            return isSold;
        }

        Assert.Equal((true, false), (await Sell(1, "ada@example.org"), await Sell(2, "bob@example.org")));
        Assert.Equal((0, 1, 1), (await articles.GetValueOrDefaultAsync("bolt"), await orders.CountAsync(), await mails.CountAsync()));
    }

    [Fact]
    public async Task The_outcome_of_a_transaction_can_be_queried_by_its_id()
    {
        await using var quorate = member.Connect();
        var (orders, id, order) = (quorate.GetMap<long, Order>("shop:asked"), 1, new Order("bolt"));
        string written = "";
        var journal = new Journal(text => written = text);
        // printed
        await quorate.TransactAsync(
            async (transaction, cancellationToken) =>
            {
                await journal.WriteAsync(await transaction.GetIdAsync(cancellationToken)); // your own file or database
                transaction.Set(orders, id, order);
            }
        );

        TransactionOutcome outcome = await quorate.GetOutcomeAsync(written); // Happened, Never or Forgotten
        // /printed
        Assert.Equal((TransactionOutcome.Happened, 1), (outcome, await orders.CountAsync()));
    }

    private sealed class Journal(Action<string> write)
    {
        public Task WriteAsync(string text)
        {
            write(text);
            return Task.CompletedTask;
        }
    }
}
