using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Client;
using Quorate.Hosting;
using Quorate.Runtime.Frontends;
using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests.InputCosts;

/// <summary>Checks that the lines of the logs, and the queues before their writers, are bounded in bytes.</summary>
public sealed class LogQueueTests : IEventLog, IDisposable
{
    private const int MaxLineBytes = 32 * 1024;
    private readonly TemporaryDirectory _directory = new();
    private readonly ManualResetEventSlim _isStalled = new();
    private readonly ManualResetEventSlim _mayContinue = new();

    private string AuditFile => _directory.PathOf("audit");

    public void Dispose()
    {
        _mayContinue.Set();
        _directory.Dispose();
    }

    /// <summary>Stalls the thread that writes a log.</summary>
    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        _isStalled.Set();
        _mayContinue.Wait();
    }

    /// <summary>Measures what each queue has kept by what it delivers. The counts are within the limits in items.</summary>
    [Theory, InlineData("audit"), InlineData("member"), InlineData("client")]
    public async Task The_bytes_that_wait_for_a_stalled_writer_do_not_grow_with_the_input(string log)
    {
        var random = new Random(1);
        string[] texts = [.. Enumerable.Range(0, 8).Select(_ => random.GetString("ab", random.Next(5_000, 20_000)))];
        var input = random.GetItems(texts, 4_000);

        long kept = log switch
        {
            "audit" => await KeptByAuditLogAsync(input),
            "member" => KeptByMemberLog(input),
            _ => await KeptByClientLogAsync(input),
        };

        Assert.InRange(kept, 1_000_000, 10_000_000);
    }

    [Theory, InlineData("a"), InlineData("\u0001"), InlineData("\U0001F600"), InlineData("a\U0001F600")]
    public async Task Every_field_of_an_audit_line_is_shortened(string piece)
    {
        string text = $"<{string.Concat(Enumerable.Repeat(piece, 100_000))}>";
        var plain = new AuditedChange("ann", "", "create", "/a", IAudit.Done);
        var log = new AuditLog(AuditFile, 1, this);
        AuditedChange[] changes =
        [
            plain with
            {
                Who = text,
            },
            plain with
            {
                From = text,
            },
            plain with
            {
                What = text,
            },
            plain with
            {
                Name = text,
            },
            plain with
            {
                Outcome = text,
            },
            plain with
            {
                Group = text,
            },
            plain with
            {
                Transaction = text,
            },
        ];

        foreach (var change in changes)
            log.Changed(change);
        await log.EndAsync();

        Assert.Equal(changes.Length, AssertShortLines());
        Assert.All(File.ReadLines(AuditFile), static line =>
        {
            var fields = JsonElement.Parse(line).EnumerateObject().Select(static field => $"{field.Value}");
            Assert.Matches(@"^<[^\uFFFD]+\[\d+ characters omitted\][^\uFFFD]+>$", fields.Single(static value => value[0] == '<'));
        });
    }

    [Theory, Trait("Tier", "Slow"), Trait("Platform", "Linux"), InlineData(false), InlineData(true)]
    public async Task A_member_with_a_small_heap_survives_refused_writes_with_long_names(bool isWritable)
    {
        var options = new ClusterOptions
        {
            Program = TestedCommand.Managed,
            HeapLimit = 256 << 20,
            Settings = [$"auditLog={AuditFile}"],
        };
        await using var cluster = await ProcessCluster.StartAsync(1, options);
        if (!isWritable)
        {
            File.Delete(AuditFile);
            Directory.CreateDirectory(AuditFile);
        }
        using var session = new RawSession(cluster[0].Port, 30_000);
        byte[] create = Op.CreateBody("/none/" + new string(isWritable ? '\u0001' : 'a', 1_000_000), [], Acl.Open, 0);

        for (int i = 0; i < (isWritable ? 2 : 200); i++)
        {
            session.Call(Op.Create, create);
            session.Call(Op.Multi, Op.MultiBody((Op.Create, create)));
        }

        session.CallOrThrow(Op.Create, Op.CreateBody("/served", [], Acl.Open, 0));
        Assert.Equal(0, cluster[0].Stop());
        if (isWritable)
            Assert.Equal(5, AssertShortLines());
    }

    private int AssertShortLines()
    {
        int[] lengths = [.. File.ReadLines(AuditFile).Select(static line => line.Length)];
        Assert.InRange(lengths.Max(), 1, MaxLineBytes);
        return lengths.Length;
    }

    private async Task<long> KeptByAuditLogAsync(string[] texts)
    {
        var log = new AuditLog(AuditFile, 1, this);
        File.Delete(AuditFile);
        Directory.CreateDirectory(AuditFile);
        log.Changed(new AuditedChange("ann", "", "create", "/lost", IAudit.Done));
        Assert.True(_isStalled.Wait(Wait.Timeout));
        foreach (string text in texts)
            log.Changed(new AuditedChange("ann", "", "create", text, IAudit.Done));
        Directory.Delete(AuditFile);
        var ended = log.EndAsync();
        _mayContinue.Set();
        await ended;
        return new FileInfo(AuditFile).Length;
    }

    private static long KeptByMemberLog(string[] texts)
    {
        var queue = new EventLogQueue();
        long kept = 0;
        for (int round = 0; round < 2; round++) // the second one needs the space that the first has freed
        {
            foreach (string text in texts)
                queue.Log(LogEvent.Protocol, Severity.Warning, text);
            for (kept = 0; queue.TryTake(out var logged); )
                kept += logged.Text.Length;
        }
        return kept;
    }

    private async Task<long> KeptByClientLogAsync(string[] texts)
    {
        var collector = FakeLogCollector.Create(new() { OutputSink = text => ((IEventLog)this).Log(default, default, text) });
        using var factory = new LoggerFactory([new FakeLoggerProvider(collector)]);
        var log = new ClientLog(factory);
        foreach (string text in texts)
            log.Log(LogEvent.ClientWork, Severity.Error, text);
        _mayContinue.Set();
        await Wait.UntilAsync(() =>
        {
            log.Log(LogEvent.ClientWork, Severity.Error, "last " + texts[0]);
            return collector.GetSnapshot().Any(static record => record.Message.StartsWith("last"));
        });
        return collector.GetSnapshot().Sum(static record => (long)record.Message.Length);
    }
}
