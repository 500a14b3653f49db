using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Custom;
using Quorate.Hosting;
using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Shell;

namespace Quorate.Testing;

/// <summary>Creates the members of one test, and acts on all of them.</summary>
internal sealed class TestMembers : IAsyncDisposable
{
    /// <summary>How long a test waits for members that may have no quorum.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly QuorateInMemoryOptions _options;
    private readonly bool _copiesPrimitives;
    private readonly List<CustomKind> _kinds;
    private readonly ConcurrentDictionary<QuorateMember, ConcurrentDictionary<string, CustomFunction>> _functions = [];

    public TestMembers(QuorateInMemoryOptions options, int count)
    {
        _options = options;
        _copiesPrimitives = count > 1;
        _kinds = [.. options.Primitives];
        Clock = new TestClock(running => WaitUntil(() => HaveApplied(running)));
    }

    public TestClock Clock { get; }

    /// <summary>Gets a directory for the operator key. It is created only if an HTTP request needs that key.</summary>
    public string KeyDirectory { get; } = Path.Join(Path.GetTempPath(), "quorate-" + Path.GetRandomFileName());

    /// <summary>Creates a member without a disk. Its sessions may be short, or a test of a crash would take seconds.</summary>
    public QuorateMember Create(QuorateOptions settings, Func<INetwork, Action<Action>, INetwork>? through = null)
    {
        settings.Storage = "memory";
        settings.MayRunAlone = true;
        settings.TickTime = 1000;
        settings.MinSessionTimeout = 500;
        settings.Groups = _options.Groups;
        _options.ConfigureMember?.Invoke(settings);
        var functions = new ConcurrentDictionary<string, CustomFunction>(CustomKind.Functions(_kinds.Select(ForOneMember)));
        var member = new QuorateMember(settings, _options.LoggerFactory?.CreateLogger<QuorateMember>() ?? (ILogger)NullLogger.Instance)
        {
            CustomKinds = _kinds,
            TestFunctions = functions,
            TestClock = Clock,
            NetworkWrapper = through,
        };
        _functions[member] = functions;
        return member;
    }

    /// <summary>Registers a custom primitive at the running members, unless they have its kind.</summary>
    public void Add(CustomKind kind)
    {
        lock (_kinds)
        {
            if (_kinds.Exists(known => known.Name == kind.Name))
                return;
            _kinds.Add(kind);
            foreach (var functions in _functions.Values)
                functions[kind.Name] = ForOneMember(kind).Function();
        }
    }

    public void UseTime(TimeProvider? time)
    {
        if (time is null || time == TimeProvider.System)
            return;
        if (_functions.Keys.First().Options.Protocol is ("totem" or "pbft") and var protocol)
            throw new QuorateConfigurationException($"A TimeProvider cannot drive the protocol {protocol}. Use the default protocol.");
        Clock.Follow(time);
    }

    /// <summary>Blocks until another member leads a partition. Returns false if its protocol or its replicas do not allow that.</summary>
    public bool ChangeLeader(int number)
    {
        var changed = new TaskCompletionSource<bool>();
        return WaitUntil(() => Query(TryTransfer).Contains(true)) && changed.Task.Wait(s_timeout) && changed.Task.Result;

        bool TryTransfer(Member member)
        {
            if (member.FindPartition(number) is not { Sessions.Leading: true, Host: { } host })
                return false;
            host.Ask(ProposalKind.Transfer, null, ReplicaId.None, (kind, reason) =>
                changed.TrySetResult(Runtime.Membership.ChangeOutcome.ErrorOf(kind, reason) is null)
            );
            return true;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Clock.Dispose();
        await Task.WhenAll(_functions.Keys.Select(static member => member.DisposeAsync().AsTask())).ConfigureAwait(false);
        lock (_functions) // WebApplicationFactory can dispose a host on two threads
            if (Directory.Exists(KeyDirectory))
                Directory.Delete(KeyDirectory, recursive: true);
    }

    private static bool WaitUntil(Func<bool> condition)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < s_timeout; Thread.Sleep(1))
            if (condition())
                return true;
        return false;
    }

    private CustomKind ForOneMember(CustomKind kind) => _copiesPrimitives ? kind.Copy() : kind;

    /// <summary>Determines whether every partition has applied a running time, at all replicas that serve clients.</summary>
    private bool HaveApplied(long running) =>
        Query(member => PartitionsOf(member).Select(p => (p.Number, p.Sessions.Serving, IsDone: HasApplied(p, running))).ToArray())
            .SelectMany(static replicas => replicas)
            .GroupBy(static replica => replica.Number)
            .All(static replicas => replicas.Any(static r => r.IsDone) && replicas.All(static r => r.IsDone || !r.Serving));

    private static IEnumerable<Partition> PartitionsOf(Member member) =>
        (member.Groups?.Assignments.Select(static held => held.Partition) ?? []).Append(0).Select(member.FindPartition).OfType<Partition>();

    private static bool HasApplied(Partition partition, long running)
    {
        var store = ((PartitionStateMachine)partition.Sessions.Machine).Store;
        var rows = store.Stored;
        int first = rows.AtExpiring(rows.FirstExpiring);
        if (rows.DueRows == 0 && (first == 0 || (rows[first].ExpiresAt > running && store.WrittenRunning >= running)))
            return true;
        partition.Sessions.HasNewRequests = true; // an idle partition would notice the time only at its next heartbeat
        return false;
    }

    /// <summary>Runs a query at each running member in turn, without the thread pool.</summary>
    private IEnumerable<T> Query<T>(Func<Member, T> query)
    {
        foreach (var member in _functions.Keys.Where(static member => member.IsLive))
        {
            var answer = new TaskCompletionSource<T>();
            MemberRunner.Of(member).Post(running => answer.SetResult(query(running)), _ => answer.SetCanceled());
            Task.WaitAny(answer.Task, member.Ended);
            if (answer.Task.IsCompletedSuccessfully)
                yield return answer.Task.Result;
        }
    }
}
