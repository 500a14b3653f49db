// Two banks, each a process with its own PostgreSQL database. Transfers between them are atomic, even if a process is killed.
// ./try in this folder starts PostgreSQL and both banks, kills them at every step, and checks the total. To run them manually:
//
//   dotnet run --project samples/Banks --bank 1           run a second instance with --bank 2
//   curl -X POST 'http://127.0.0.1:5001/transfers?amount=5'      from this bank to the other one
//   curl http://127.0.0.1:5001/balance
//
// PostgreSQL needs max_prepared_transactions, which is 0 unless you set it.
using Banks;
using Npgsql;
using Quorate;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
int here = settings.GetValue("bank", 1),
    there = 3 - here;
builder.WebHost.UseUrls(settings[$"Banks:{here}:Http"]!);
await using var app = builder.Build();

await using var database = NpgsqlDataSource.Create(settings.GetConnectionString($"{here}")!);
await using (
    var make = database.CreateCommand(
        "CREATE TABLE IF NOT EXISTS safe (id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));"
            + "INSERT INTO safe SELECT 1, 1000 WHERE NOT EXISTS (SELECT FROM safe)"
    )
) // must not wait for in-doubt transactions
    await make.ExecuteNonQueryAsync();

var safe = new PostgresResource(database);
await using var commit = TwoPhaseCommit.Start(
    new TwoPhaseCommitOptions
    {
        Data = settings["data"] ?? $"data/bank{here}",
        Here = new Dictionary<int, ICommitResource> { [here] = DiesAt.Step(settings["dies"], safe) },
        Elsewhere = new Dictionary<int, string> { [there] = settings[$"Banks:{there}:Commit"]! },
        Address = settings[$"Banks:{here}:Commit"]!,
        Logger = app.Logger,
    }
);
using var other = new HttpClient { BaseAddress = new Uri(settings[$"Banks:{there}:Http"]!), Timeout = TimeSpan.FromSeconds(5) };

// Each bank first does its work under the same transaction name. The work takes effect only if the commit succeeds.
// Bank 1 always goes first, regardless of which bank pays, so two transfers cannot deadlock.
app.MapPost("/transfers", async (int amount) =>
{
    string transaction = commit.Begin();
    try
    {
        for (int bank = 1; bank <= 2; bank++)
        {
            if (bank == here)
                await AddAsync(transaction, -amount);
            else
                (await other.PostAsync($"parts/{transaction}?amount={amount}", null)).EnsureSuccessStatusCode();
        }
    }
    catch (Exception no) when (no is NpgsqlException or InvalidOperationException or HttpRequestException or TaskCanceledException)
    {
        await safe.AbortAsync(transaction, default); // the commit has not started, so it is safe to abort
        return Results.Problem(no.Message, statusCode: 409);
    }
    var outcome = await commit.CommitAsync(transaction, [here, there]);
    return outcome.Committed ? Results.Ok() : Results.Problem(outcome.Reason, statusCode: 409);
});
app.MapPost("/parts/{transaction}", AddAsync);
app.MapGet("/balance", async () =>
{
    await using var read = database.CreateCommand("SELECT balance FROM safe");
    return (long)(await read.ExecuteScalarAsync())!;
});

await app.RunAsync();

async Task AddAsync(string transaction, int amount)
{
    await safe.BeginAsync(transaction);
    await safe.DoAsync(transaction, FormattableString.Invariant($"UPDATE safe SET balance = balance + {amount}"));
}
