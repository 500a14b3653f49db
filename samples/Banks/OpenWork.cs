using Npgsql;

namespace Banks;

/// <summary>The connection of one open transaction. Statements run one at a time, and the first failure rolls all of them back.</summary>
internal sealed class OpenWork(NpgsqlConnection connection)
{
    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;
    private bool _isClosed;

    public Task ExecuteAsync(string sql) =>
        InTurnAsync(() => _isClosed ? throw new InvalidOperationException("The transaction was rolled back.") : RunAsync(sql));

    /// <summary>Returns the connection to the pool, which rolls back what is still open.</summary>
    /// <param name="lastStatement">Runs first, unless an earlier statement has failed.</param>
    public Task CloseAsync(string? lastStatement = null) =>
        InTurnAsync(async () =>
        {
            if (!_isClosed && lastStatement is not null)
                await RunAsync(lastStatement);
            await RollBackAsync();
        });

    private Task InTurnAsync(Func<Task> step)
    {
        lock (_gate)
            return _last = _last.ContinueWith(_ => step(), TaskScheduler.Default).Unwrap();
    }

    private async Task RunAsync(string sql)
    {
        try
        {
            await using var command = new NpgsqlCommand(sql, connection);
            await command.ExecuteNonQueryAsync();
        }
        catch
        {
            await RollBackAsync();
            throw;
        }
    }

    private async Task RollBackAsync()
    {
        _isClosed = true;
        await connection.DisposeAsync();
    }
}
