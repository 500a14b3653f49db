using Microsoft.Data.Sqlite;
using Quorate;

namespace Samples.Tests;

public sealed class ScheduledJobTests
{
    [Fact]
    public async Task Interest_is_paid_once_and_only_by_the_holder_of_the_lock()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        using var directory = new TemporaryDirectory();
        string file = directory.PathOf("bank.db");
        var connections = new[] { ("quorate", address + ";sessionTimeout=00:00:02"), ("bank", "Data Source=" + file) };
        using var one = new Sample("ScheduledJob", connections);
        using var two = new Sample("ScheduledJob", connections);
        Task<string> first = one.ReadAfterAsync("the balance is"),
            second = two.ReadAfterAsync("the balance is");
        var balances = new List<string>();
        for (int i = 0; i < 4; i++)
        {
            var paid = await Task.WhenAny(first, second);
            balances.Add(await paid);
            if (paid == first)
                first = one.ReadAfterAsync("the balance is");
            else
                second = two.ReadAfterAsync("the balance is");
        }
        // If one instance overwrote the other's payment, it would report a balance twice.
        Assert.Equal(["1010", "1020", "1030", "1040"], balances.Order());
        one.Dispose(); // kills it at an arbitrary point
        await second;

        using var connection = new SqliteConnection("Data Source=" + file + ";Pooling=false");
        connection.Open();
        // A reader blocks commits, here for two periods of the job.
        Execute(connection, "BEGIN; SELECT balance FROM account");
        await Task.Delay(TimeSpan.FromSeconds(1));
        Execute(connection, "COMMIT");

        // Simulates a later holder, as if both instances had been paused.
        Execute(connection, "UPDATE account SET fence = 9223372036854775807");
        Assert.Equal("A later holder of the lock has used the account.", await two.ReadAfterAsync("Skipped this run:"));
    }

    private static void Execute(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }
}
