using System.Collections.Concurrent;
using Npgsql;
using Quorate;

namespace Banks;

/// <summary>Makes PostgreSQL a participant in two-phase commit. A prepared transaction survives a crash of the database.</summary>
internal sealed class PostgresResource(NpgsqlDataSource database) : ICommitResource
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private readonly ConcurrentDictionary<string, OpenWork> _open = new();

    // A server has one list of prepared transactions for all of its databases, and two of them may be in one transaction.
    private readonly string _suffix = "@" + new NpgsqlConnectionStringBuilder(database.ConnectionString).Database;

    /// <summary>Opens this database's part of a transaction. The part is rolled back unless it is prepared within five seconds.</summary>
    public async Task BeginAsync(string transaction)
    {
        var work = new OpenWork(await database.OpenConnectionAsync());
        await work.ExecuteAsync("BEGIN");
        if (!_open.TryAdd(transaction, work))
        {
            await work.CloseAsync();
            throw new InvalidOperationException($"Transaction {transaction} has already begun.");
        }
        _ = Task.Delay(s_timeout).ContinueWith(_ => UndoAsync(transaction), TaskScheduler.Default);
    }

    /// <summary>
    /// Executes a statement in an open part. It never opens one: after a timeout or a restart the earlier statements are gone, and the
    /// later ones must not be committed without them.
    /// </summary>
    public Task DoAsync(string transaction, string sql) =>
        _open.TryGetValue(transaction, out var work)
            ? work.ExecuteAsync(sql)
            : throw new InvalidOperationException($"Transaction {transaction} is not open: it has not begun, or it was rolled back.");

    public async Task<CommitVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
    {
        bool isOpen = _open.TryRemove(transaction, out var work);
        if (work is not null)
            await work.CloseAsync($"PREPARE TRANSACTION '{transaction}{_suffix}'");
        if ((await FindPreparedAsync(cancellationToken)).Contains(transaction))
            return CommitVote.Yes;
        return isOpen ? CommitVote.No : CommitVote.Nothing;
    }

    public Task CommitAsync(string transaction, CancellationToken cancellationToken) =>
        EndAsync($"COMMIT PREPARED '{transaction}{_suffix}'");

    public async Task<bool> AbortAsync(string transaction, CancellationToken cancellationToken) =>
        await UndoAsync(transaction) || await EndAsync($"ROLLBACK PREPARED '{transaction}{_suffix}'");

    public async Task<IReadOnlyCollection<string>> FindPreparedAsync(CancellationToken cancellationToken)
    {
        await using var find = database.CreateCommand("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()");
        await using var rows = await find.ExecuteReaderAsync(cancellationToken);
        var found = new HashSet<string>();
        while (await rows.ReadAsync(cancellationToken))
            found.Add(rows.GetString(0).Replace(_suffix, ""));
        return found;
    }

    private async Task<bool> UndoAsync(string transaction)
    {
        if (!_open.TryRemove(transaction, out var work))
            return false;
        await work.CloseAsync();
        return true;
    }

    /// <summary>Commits or rolls back a prepared transaction, and returns false if it does not exist.</summary>
    private async Task<bool> EndAsync(string sql)
    {
        try
        {
            await using var command = database.CreateCommand(sql);
            await command.ExecuteNonQueryAsync();
            return true;
        }
        catch (PostgresException none) when (none.SqlState == PostgresErrorCodes.UndefinedObject)
        {
            return false;
        }
    }
}
