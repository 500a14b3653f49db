using Microsoft.Data.Sqlite;
using Quorate;

/// <summary>
/// Stores an account in an ordinary SQL database. A lock holder may pause, lose the lock, and resume in the middle of its work, so the
/// account records the highest fencing token that it has seen and refuses lower ones.
/// </summary>
internal sealed class Bank
{
    private readonly string _database;

    public Bank(IConfiguration configuration)
    {
        _database = configuration.GetConnectionString("bank")!;
        using var connection = new SqliteConnection(_database);
        connection.Open();
        using var create = connection.CreateCommand();
        create.CommandText = """
            CREATE TABLE IF NOT EXISTS account (id INTEGER PRIMARY KEY, balance INTEGER, paid INTEGER, fence INTEGER);
            INSERT OR IGNORE INTO account VALUES (1, 1000, 0, 0);
            """;
        create.ExecuteNonQuery();
    }

    /// <summary>Reads the account and records the token, so that an earlier holder cannot write after this read.</summary>
    public Task<(long Balance, long Paid)> ReadAsync(Fence fence, CancellationToken cancellationToken) =>
        RunAsync(
            "UPDATE account SET fence = $fence WHERE id = 1 AND fence <= $fence RETURNING balance, paid",
            fence,
            0,
            0,
            cancellationToken
        );

    public Task WriteAsync(Fence fence, long balance, long paid, CancellationToken cancellationToken) =>
        RunAsync(
            "UPDATE account SET balance = $balance, paid = $paid WHERE id = 1 AND fence = $fence RETURNING balance, paid",
            fence,
            balance,
            paid,
            cancellationToken
        );

    private async Task<(long Balance, long Paid)> RunAsync(
        string sql,
        Fence fence,
        long balance,
        long paid,
        CancellationToken cancellationToken
    )
    {
        await using var connection = new SqliteConnection(_database);
        await connection.OpenAsync(cancellationToken);
        // An explicit commit waits for readers. SQLite's implicit one fails if the statement has returned a row.
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.Parameters.AddWithValue("$fence", fence.Token);
        command.Parameters.AddWithValue("$balance", balance);
        command.Parameters.AddWithValue("$paid", paid);
        var account = await ReadRowAsync(command, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return account;
    }

    private static async Task<(long Balance, long Paid)> ReadRowAsync(SqliteCommand command, CancellationToken cancellationToken)
    {
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        return await row.ReadAsync(cancellationToken)
            ? (row.GetInt64(0), row.GetInt64(1))
            : throw new QuorateLostException("A later holder of the lock has used the account.");
    }
}
