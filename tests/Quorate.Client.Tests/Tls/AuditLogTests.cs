using Quorate.Hosting;
using Quorate.Runtime.Frontends;

namespace Quorate.Client.Tests.Tls;

/// <summary>The audit log's file, without a member.</summary>
public sealed class AuditLogTests : IEventLog, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("quorate-audit-").FullName;
    private readonly List<string> _said = [];

    public void Dispose() => Directory.Delete(_directory, true);

    void IEventLog.Log(LogEvent kind, int level, string text)
    {
        lock (_said)
            _said.Add(text);
    }

    private string[] Said()
    {
        lock (_said)
            return [.. _said];
    }

    [Fact]
    public async Task A_file_that_cannot_be_written_is_said_once_and_again_when_it_can()
    {
        string file = Path.Join(_directory, "log");
        var log = new AuditLog(file, 1, this);
        File.Delete(file);
        Directory.CreateDirectory(file); // as good as a full disk: it cannot be written for a while
        log.Changed(new AuditedChange("ann", "", "create", "/a", IAudit.Done, 1));
        while (Said().Length == 0)
            await Task.Delay(5);
        log.Changed(new AuditedChange("ann", "", "create", "/b", IAudit.Done, 2));
        Directory.Delete(file);
        while (Said().Length == 1)
        {
            log.Changed(new AuditedChange("ann", "", "create", "/c", IAudit.Done, 3));
            await Task.Delay(5);
        }
        await log.EndAsync();
        Assert.StartsWith(
            "the audit log cannot be written, so changes continue without being audited: ",
            Said()[0],
            StringComparison.Ordinal
        );
        Assert.StartsWith("the audit log is being written again; changes that were not recorded: ", Said()[1], StringComparison.Ordinal);
        Assert.Equal(2, Said().Length);
        Assert.Contains("\"name\":\"/c\"", File.ReadAllText(file), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_never_can_be_written_is_refused_at_the_start() =>
        Assert.StartsWith(
            "auditLog: ",
            Assert.Throws<QuorateConfigurationException>(() => new AuditLog(Path.Join(_directory, "no", "log"), 1, this)).Message,
            StringComparison.Ordinal
        );
}
