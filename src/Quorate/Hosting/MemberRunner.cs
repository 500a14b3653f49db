using System.Globalization;
using Microsoft.Extensions.Logging;
using Quorate.Doors;
using Quorate.Http.Overview;
using Quorate.Migration.Import;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Recorder;
using Quorate.Shell;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>The lifecycle hooks that each kind of member provides to <see cref="MemberRunner"/>.</summary>
internal interface IRunnable
{
    MemberRunner Runner { get; }

    /// <summary>Creates the member and its services, once the network and disk are open. The runner starts it.</summary>
    MemberTurn Open();

    /// <summary>Called before an instance looks for its cluster.</summary>
    void OpenCandidate()
    {
        // Optional.
    }

    /// <summary>Called for each new instance, before its first turn.</summary>
    void Prepare(Runtime.Joining.Instance instance)
    {
        // Optional.
    }

    /// <summary>Called after the member has started, before the event loop's first turn.</summary>
    void Started()
    {
        // Optional.
    }

    /// <summary>Called once per second, on a thread that may wait for files.</summary>
    void Tick()
    {
        // Optional.
    }

    /// <summary>Called when the member stops, before it is disposed.</summary>
    void Ending(string reason)
    {
        // Optional.
    }

    /// <summary>Releases the member's services, after the member has been disposed.</summary>
    void Close()
    {
        // Optional.
    }
}

/// <summary>
/// Runs a member of any kind in this process: opens its I/O and starts its event loop. Other threads reach the member only by posting
/// queries, which the loop answers within a turn (DESIGN §2). Thread-safe.
/// </summary>
internal sealed class MemberRunner : IAsyncDisposable
{
    private const long LiveMicros = 10_000_000;
    private readonly IRunnable _kind;
    private readonly Lock _startOrStop = new();
    private readonly EventLogWriter _log;
    private readonly HostWatch _host;
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SocketNetwork? _network;
    private FileDisk? _disk;
    private volatile MemberTurn? _turn;
    private volatile InstanceTurn? _instance;
    private EventLoop? _eventLoop;
    private bool _hasStarted;
    private Task _files = Task.CompletedTask;
    private Task _discovery = Task.CompletedTask;
    private long _began;

    public MemberRunner(IRunnable kind, QuorateOptions options, ILogger logger)
    {
        _kind = kind;
        Options = options;
        _log = new EventLogWriter(logger, () => options.Id);
        LifecycleLog = new LifecycleLog(options, EventLog);
        Suspension = new(this);
        _host = new(EventLog);
        Stop = new StopRequest(options, EventLog, Post);
        Http = options.Http == "none" ? "" : options.Http;
    }

    public Recovery.Suspension Suspension { get; }

    /// <summary>The timeout for queries. It is shorter than the timeout of HTTP callers.</summary>
    public static TimeSpan QueryTimeout { get; } = TimeSpan.FromSeconds(10);

    public QuorateOptions Options { get; }
    public EventLogQueue EventLog { get; } = new();

    public LifecycleLog LifecycleLog { get; }

    public StopRequest Stop { get; }

    /// <summary>Gets or sets the token of the host's shutdown timeout. It limits only the wait for the logger.</summary>
    public CancellationToken ShutdownTimeout { get; set; }

    public MemberHistory History { get; } = new();

    /// <summary>The HTTP address that is advertised to other members; empty for none.</summary>
    public string Http { get; set; }

    /// <summary>Completes when clients are served for the first time.</summary>
    public Task Serving => _serving.Task;

    /// <summary>Gets a task that completes when the member serves and has caught up.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Completes when the member has stopped, with the failure, or with null after a requested stop.</summary>
    public Task<Exception?> Ended => _ended.Task;

    /// <summary>Gets or sets the token that interrupts an import. The start then throws <see cref="OperationCanceledException"/>.</summary>
    public CancellationToken ImportCancellation { get; set; }

    /// <inheritdoc cref="MemberOptions.Import"/>
    public ImportedState? Import { get; private set; }

    /// <summary>Gets or sets the host of an instance that joins by itself. Set it before the start.</summary>
    public JoinHost? Join { get; set; }

    /// <summary>Gets the instance that has found the member's cluster, or null. Only the event loop may use it.</summary>
    public Runtime.Joining.Instance? Instance => _instance?.Instance;

    /// <inheritdoc cref="InstanceTurn.Candidacy"/>
    public Runtime.Joining.Candidacy? Candidacy => _ended.Task.IsCompleted ? null : _instance?.Candidacy;

    /// <summary>Gets the size of the journal's segments, which the start chooses from the settings and the directory.</summary>
    public int SegmentBytes { get; private set; }

    public SocketNetwork Network => _network!;
    public FileDisk Disk => _disk!;
    public MemberTls? Tls { get; private set; }
    public Advice? OpenPortsAdvice { get; private set; }

    /// <summary>Null before the start.</summary>
    public Member? Member => _turn?.Member;

    public LoopMetrics? Metrics => _turn?.Metrics;
    public TurnLatencies? Latencies => _eventLoop?.Watch.Latencies;
    public LatencyHistogram? Syncs => _disk?.Syncs;
    public TimeSpan PendingSync => _disk?.PendingSync ?? TimeSpan.Zero;
    public IReadOnlyList<CertificateExpiry> Certificates => Tls?.Expiries ?? [];

    /// <summary>Whether the event loop has run within the last ten seconds.</summary>
    public bool IsLive =>
        Candidacy is not null
            ? BootClock.Micros() - _instance!.PolledAt < LiveMicros
            : !_ended.Task.IsCompleted && _turn is { Ended: false } turn && BootClock.Micros() - turn.Metrics.AtMicros < LiveMicros;

    public bool IsServing => !_ended.Task.IsCompleted && Metrics is { Serving: true };

    public bool IsReadOnly => !_ended.Task.IsCompleted && Member is { ReadOnly.WasActive: true };

    public double UptimeSeconds => Math.Round((BootClock.Micros() - _began) / 1e6, 1);

    /// <inheritdoc cref="ServedPartitions.ClusterServing"/>
    public ulong ClusterServing(int partition) =>
        IsServing && !Stop.Begun.IsCompleted && _turn?.Partitions is { } served ? served.ClusterServing(partition) : 0;

    public static MemberRunner Of(IServed member) =>
        member is IRunnable run
            ? run.Runner
            : throw new ArgumentException($"{member.GetType().Name} is not a supported member type.", nameof(member));

    /// <summary>Returns the peer listen address, from the peer setting or the member list, or null if there is none.</summary>
    public string? PeerListenAddress(IReadOnlyList<(byte Id, string Address)> members)
    {
        string place = Join?.Settings.ListenAddress
            ?? (Options.Peer.Length > 0 ? Options.Peer : members.First(m => m.Id == Options.Id).Address);
        if (place.Length == 0)
            return null;
        EnsureCanListen("peer", place);
        return place;
    }

    /// <summary>Throws <see cref="QuorateConfigurationException"/> if the address is not available for listening.</summary>
    public static void EnsureCanListen(string setting, string address)
    {
        if (Listening.Validate(setting, Address.Parse(address, out _)!.Value) is { } reason)
            throw new QuorateConfigurationException(reason);
    }

    /// <summary>Opens all resources and starts the member. If it fails, nothing is left open.</summary>
    /// <param name="peer">The peer listen address, or null for none.</param>
    /// <exception cref="InvalidOperationException">The member has been stopped.</exception>
    public void Start(int members, string? peer, bool hasClientPort)
    {
        lock (_startOrStop)
        {
            if (_ended.Task.IsCompleted)
                throw new InvalidOperationException("Cannot start the member: it has been stopped. Create a new one.");
            OpenAndRun(members, peer, hasClientPort);
        }
    }

    private void OpenAndRun(int members, string? peer, bool hasClientPort)
    {
        Client.Preloading.LoadReferences(typeof(MemberRunner).Assembly);
        Tls = MemberTls.Open(Options, EventLog);
        OpenPortsAdvice = OpenPorts.Report(Options, peer, hasClientPort, EventLog);
        SegmentBytes = _kind is QuorateMember member
            ? SegmentSize.Choose(Options, isEmbedded: !member.OwnsProcess, members)
            : Options.SegmentBytes;
        var directory = new NewDirectory(Options.Data, Options.Storage);
        if (directory.Validate(SegmentBytes) is { } small)
            throw new QuorateConfigurationException(small);
        _began = BootClock.Micros();
        _log.Start(EventLog); // started early, so that a long recovery logs its progress
        LifecycleLog.Begin(members);
        try
        {
            Open();
        }
        catch (Exception error)
        {
            Release(directory);
            if (error is DiskException no)
                throw new QuorateConfigurationException(directory.Describe(no, SegmentBytes), error);
            if (error is StorageRefusal or NetworkException or RecordException)
                throw new QuorateConfigurationException(error.Message.ReplaceLineEndings(" "), error);
            if (error is OutOfMemoryException)
                throw HeapLimit.Explain(error)!;
            throw;
        }
        LifecycleLog.Opened(_disk!.BootId);
        _hasStarted = true;
        _eventLoop!.Start();
        _ = Ticker.Start("quorate-watch", Watch, Ended, EventLog);
        _files = Ticker.Start("quorate-files", Tick, Ended, EventLog, waitsFirst: true);
        _discovery = Join?.StartDiscovery(this) ?? _discovery;
    }

    /// <summary>Without an application, only the event loop can free descriptors, by closing connections.</summary>
    private bool MayWaitForDescriptor() =>
        _hasStarted && !Stop.IsReleased && !(_kind is QuorateMember { OwnsProcess: true } && _eventLoop!.IsCurrentThread);

    private void Open()
    {
        UnfinishedMarker.OfRestore(Options.Data).ThrowIfSet();
        UnfinishedMarker.OfRecovery(Options.Data).ThrowIfSet();
        if (!Options.Compatibility.Import)
            UnfinishedMarker.OfImport(Options.Data).ThrowIfSet();
        _network = SocketNetwork.ForThisPlatform(EventLog);
        _disk = new FileDisk(_network.Wakeup.Signal) { MayWaitForDescriptor = MayWaitForDescriptor };
        Import = new ImportStart(_disk, Options, EventLog).Run(ImportCancellation);
        if (Join is null)
        {
            var turn = OpenMember();
            _eventLoop = NewEventLoop(turn, "quorate-" + Options.Id.ToString(CultureInfo.InvariantCulture));
            StartMember(turn);
            return;
        }
        _kind.OpenCandidate();
        var instance = Join.Open(Stop.Lifecycle, _network, Tls?.ForMembers(_network), _disk, EventLog);
        _kind.Prepare(instance);
        Suspension.Attach(instance);
        if (Stop.IsDraining && Instance?.Access.Entry is { } last)
            instance.Access.Continue(last, BootClock.Micros());
        Options.Id = 0;
        _instance = new InstanceTurn(instance, () => StartMember(OpenMember()), () => _eventLoop!.Stop())
        {
            StoodBy = () => _ready.Complete(),
        };
        _eventLoop = NewEventLoop(_instance, "quorate");
        _turn = null; // releases the data of a former member
        _instance.TryStartMember();
    }

    private EventLoop NewEventLoop(IPollable pollable, string name) =>
        new(_network!, pollable, EventLog, name) { Ended = OnEnded, IsStarting = true };

    private MemberTurn OpenMember()
    {
        Shortage.WaitForDescriptor(MayWaitForDescriptor);
        Options.Id = Instance?.Id.Value ?? Options.Id;
        var turn = _kind.Open();
        turn.History = History;
        turn.Served = () => _serving.Complete();
        turn.BecameReady = () => _ready.Complete();
        return _turn = turn;
    }

    private MemberTurn StartMember(MemberTurn turn)
    {
        turn.EventLoop = _eventLoop;
        turn.Member.Start(BootClock.Now());
        _kind.Started();
        return turn;
    }

    private void Watch()
    {
        Post(static () => { }); // an idle loop counts as live only if it runs
        _host.Check();
    }

    private void Tick()
    {
        Tls?.ReloadIfChanged();
        Suspension.Tick(BootClock.Micros());
        _kind.Tick();
    }

    /// <summary>Begins the stop and any departure, but keeps running for the application until <see cref="StopAsync"/>.</summary>
    public Task DrainAsync() => _eventLoop is null || _ended.Task.IsCompleted ? Task.CompletedTask : Stop.DrainAsync();

    /// <summary>Flushes pending writes and stops the member. Idempotent.</summary>
    public async Task StopAsync()
    {
        lock (_startOrStop) // waits for a start on another thread
        {
            if (_eventLoop is null)
            {
                _ended.TrySetResult(null);
                return;
            }
        }
        LifecycleLog.Stopping("shutdown requested");
        if (!_ended.Task.IsCompleted)
            await Stop.BeginAsync().ConfigureAwait(false);
        Stop.Send(LifecycleInput.ApplicationEnded);
        await _ended.Task.ConfigureAwait(false);
        await _files.ConfigureAwait(false);
        await _log.FinishAsync(ShutdownTimeout).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await _discovery.ConfigureAwait(false);
    }

    /// <summary>Runs a query on the event loop. A <see cref="QuorateException"/> goes to the callback and does not stop the loop.</summary>
    /// <exception cref="QuorateException">The member is not running.</exception>
    public void Post(Action<Member> query, Action<Exception> failed)
    {
        var turn = _turn;
        if (_instance is not null && (turn is null || Candidacy is not null))
        {
            failed(
                AdminErrors.Create(
                    new ChangeError(
                        ChangeFailure.NotLeader,
                        $"the cluster has not formed yet, or this instance is no member of it: {Candidacy?.Activity ?? "it is not running"}"
                    )
                )
            );
            return;
        }
        if (_eventLoop is null || turn is null)
            throw new QuorateException("the member is not running");
        _eventLoop.Post(() =>
        {
            try
            {
                if (turn.Ended)
                    throw new QuorateException("the member has stopped");
                query(turn.Member);
            }
            catch (QuorateException no)
            {
                failed(no);
            }
        });
    }

    /// <summary>Runs an action at the start of the event loop's next turn, even if the member has stopped. Thread-safe.</summary>
    public void Post(Action action) => _eventLoop!.Post(action);

    /// <summary>
    /// Runs a query on the event loop, which may answer in a later turn. If the member stops or the timeout expires first, the result is
    /// unanswered, and the operation may still take effect.
    /// </summary>
    /// <exception cref="QuorateException">The member is not running.</exception>
    public async Task<(bool Answered, T? Answer)> QueryAsync<T>(
        Action<Member, Action<T>> query,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(member => query(member, answer.Complete), answer.Fail);
        var first = await Task.WhenAny(answer.Task, _ended.Task, Task.Delay(timeout, cancellationToken)).ConfigureAwait(false);
        if (first == answer.Task)
            return (true, await answer.Task.ConfigureAwait(false));
        cancellationToken.ThrowIfCancellationRequested();
        return (false, default);
    }

    /// <summary>Runs a query on the event loop, and throws if it is not answered.</summary>
    public async Task<T> QueryAsync<T>(Action<Member, Action<T>> query, CancellationToken cancellationToken)
    {
        var (answered, answer) = await QueryAsync(query, QueryTimeout, cancellationToken).ConfigureAwait(false);
        if (answered)
            return answer!;
        throw AdminErrors.Create(
            ChangeError.Unknown(
                _ended.Task.IsCompleted
                    ? "the member has stopped"
                    : string.Create(CultureInfo.InvariantCulture, $"no answer within {QueryTimeout.TotalSeconds} s")
            )
        );
    }

    /// <summary>Runs on the event loop's thread as its last action. It is repeated if it runs out of memory.</summary>
    private void OnEnded(Exception? failure)
    {
        failure = HeapLimit.Explain(failure);
        try
        {
            CloseInstance(failure);
            Stop.Deliver();
            var result = Stop.Lifecycle.End(failure);
            failure = result.StartsAgain ? JoinAgain() : result.Failure;
            if (result.StartsAgain && failure is null)
                return;
        }
        catch (Exception second) when (second is not OutOfMemoryException)
        {
            failure ??= second;
        }
        LifecycleLog.Ended(failure);
        EventLog.End();
        _ended.TrySetResult(failure);
    }

    private void CloseInstance(Exception? failure)
    {
        _kind.Ending(failure?.Message ?? "asked to");
        if (failure is not null)
            _turn?.Member.Dispose();
        _kind.Close();
        Instance?.Dispose();
        _disk!.Dispose();
    }

    /// <summary>Starts a new instance in this process. Returns the failure, if any.</summary>
    private Exception? JoinAgain()
    {
        try
        {
            Shortage.WaitForDescriptor(() => !Stop.IsReleased);
            Open();
            _eventLoop!.Start();
        }
        catch (Exception failure)
        {
            _disk!.Dispose();
            _network!.Dispose();
            return failure;
        }
        Post(Stop.Deliver); // a request may have reached the former event loop
        return null;
    }

    private void Release(NewDirectory directory)
    {
        _kind.Ending("closed");
        _turn?.Member.Dispose();
        _kind.Close();
        Instance?.Dispose();
        directory.Undo(_disk);
        _disk?.Dispose();
        _network?.Dispose();
        (_eventLoop, _instance) = (null, null);
        EventLog.End();
        _log.FinishAsync().GetAwaiter().GetResult(); // flushes the log before the error is reported
    }
}
