using Npgsql;

namespace Samples.Tests;

/// <summary>A PostgreSQL server in a temporary directory, reached through a Unix socket.</summary>
internal sealed class Postgres : IDisposable
{
    private const string Installed = "/usr/lib/postgresql";
    private readonly string _directory = Path.Join(Path.GetTempPath(), $"quorate-postgres-{Guid.NewGuid():N}");

    public Postgres()
    {
        Run("initdb", "-D", _directory, "-U", "bank", "-A", "trust", "--no-sync");
        Run("pg_ctl", "start", "-D", _directory, "-l", $"{_directory}/log", "-o", $"-h '' -k {_directory} -c max_prepared_transactions=9");
        Database = NpgsqlDataSource.Create($"Host={_directory};Username=bank;Database=postgres;Options=-c lock_timeout=2s");
    }

    /// <summary>Gets the directory of PostgreSQL's programs, or null if it is not installed.</summary>
    public static string? Programs { get; } =
        Directory.Exists(Installed)
            ? Path.GetDirectoryName(Directory.GetFiles(Installed, "initdb", SearchOption.AllDirectories).Max())
            : null;

    public NpgsqlDataSource Database { get; }

    public void Dispose()
    {
        Database.Dispose();
        Run("pg_ctl", "stop", "-D", _directory, "-m", "immediate");
        Directory.Delete(_directory, recursive: true);
    }

    private static void Run(string program, params string[] arguments)
    {
        // PostgreSQL refuses to run as root.
        string[] user = Environment.IsPrivilegedProcess ? ["runuser", "-u", "postgres", "--"] : [];
        string[] command = [.. user, Path.Join(Programs, program), .. arguments];
        ChildProcess.Run(command, options: new ChildOptions { WorkingDirectory = Path.GetTempPath() }).AssertSuccess();
    }
}

internal sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute() => Skip = Postgres.Programs is null ? "PostgreSQL is not installed (apt-get install postgresql)" : null;
}
