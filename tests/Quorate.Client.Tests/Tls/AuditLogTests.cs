using Quorate.Hosting;
using Quorate.Runtime.Frontends;

namespace Quorate.Client.Tests.Tls;

/// <summary>Tests the audit log's file without a member.</summary>
public sealed class AuditLogTests : IEventLog, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("quorate-audit-").FullName;
    private readonly List<string> _logLines = [];

    public void Dispose() => Directory.Delete(_directory, true);

    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        lock (_logLines)
            _logLines.Add(text);
    }

    private string[] LogLines()
    {
        lock (_logLines)
            return [.. _logLines];
    }

    [Fact]
    public async Task A_write_failure_and_the_recovery_from_it_are_each_logged_once()
    {
        string file = Path.Join(_directory, "log");
        var log = new AuditLog(file, 1, this);
        File.Delete(file);
        Directory.CreateDirectory(file); // simulates a full disk: the file cannot be written for a while
        log.Changed(new AuditedChange("ann", "", "create", "/a", IAudit.Done, 1));
        await Wait.UntilAsync(() => LogLines().Length != 0);
        log.Changed(new AuditedChange("ann", "", "create", "/b", IAudit.Done, 2));
        Directory.Delete(file);
        await Wait.UntilAsync(() =>
        {
            log.Changed(new AuditedChange("ann", "", "create", "/c", IAudit.Done, 3));
            return LogLines().Length > 1;
        });
        await log.EndAsync();
        Assert.StartsWith(
            "the audit log cannot be written, so changes continue without being audited: ",
            LogLines()[0],
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "the audit log is being written again; changes that were not recorded: ",
            LogLines()[1],
            StringComparison.Ordinal
        );
        Assert.Equal(2, LogLines().Length);
        Assert.Contains("\"name\":\"/c\"", File.ReadAllText(file), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_cannot_be_created_is_refused_at_the_start() =>
        Assert.StartsWith(
            "auditLog: ",
            Assert.Throws<QuorateConfigurationException>(() => new AuditLog(Path.Join(_directory, "no", "log"), 1, this)).Message,
            StringComparison.Ordinal
        );
}
