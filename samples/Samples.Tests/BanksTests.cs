using Banks;
using Npgsql;
using Quorate;

namespace Samples.Tests;

public sealed class BanksTests
{
    [PostgresFact]
    public async Task The_statements_of_a_transaction_are_committed_together_or_not_at_all()
    {
        using var postgres = new Postgres();
        await using (var create = postgres.Database.CreateCommand("CREATE TABLE t (n int PRIMARY KEY)"))
            await create.ExecuteNonQueryAsync();
        var resource = new PostgresResource(postgres.Database);

        await resource.BeginAsync("both");
        await Assert.ThrowsAsync<InvalidOperationException>(() => resource.BeginAsync("both"));
        await Task.WhenAll(resource.DoAsync("both", "INSERT INTO t VALUES (1)"), resource.DoAsync("both", "INSERT INTO t VALUES (2)"));
        Assert.Equal(CommitVote.Yes, await resource.PrepareAsync("both", default));
        await resource.CommitAsync("both", default);

        await resource.BeginAsync("failed");
        await resource.DoAsync("failed", "INSERT INTO t VALUES (10)");
        await Assert.ThrowsAsync<PostgresException>(() => resource.DoAsync("failed", "INSERT INTO t VALUES (1)"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => resource.DoAsync("failed", "INSERT INTO t VALUES (20)"));
        Assert.Equal(CommitVote.No, await resource.PrepareAsync("failed", default));

        await resource.BeginAsync("aborted");
        await resource.DoAsync("aborted", "INSERT INTO t VALUES (100)");
        await resource.AbortAsync("aborted", default);
        await Assert.ThrowsAsync<InvalidOperationException>(() => resource.DoAsync("aborted", "INSERT INTO t VALUES (200)"));

        await using var sum = postgres.Database.CreateCommand("SELECT sum(n) FROM t");
        Assert.Equal(3L, await sum.ExecuteScalarAsync());
    }
}
