using System.Collections.Concurrent;
using Quorate.Commit;
using Quorate.Hosting;
using Quorate.Protocols.AtomicCommit;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;
using Quorate.Wire.Tls;

namespace Quorate;

/// <summary>
/// Coordinates atomic transactions across application-defined resources. A transaction commits at all of its resources or at none, even if
/// processes crash.
/// </summary>
/// <remarks>
/// While a process is down, the prepared transactions that depend on that process wait for it to restart. See
/// docs/internals/protocols/atomic-commit.md. This type is thread-safe.
/// </remarks>
public sealed class TwoPhaseCommit : IAsyncDisposable
{
    /// <summary>Each of up to 254 resources has two logs in the journal, and each log needs 2 KiB at the start of a segment.</summary>
    private const int SegmentBytes = 2 * 1024 * 1024;

    private const int MaxEntryBytes = 4096;

    /// <summary>The limit on transactions that are begun but not committed. Beyond it, the oldest can no longer be committed.</summary>
    private const ulong MaxOpen = 65_536;

    private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly EventLogQueue _eventLog = new();
    private readonly EventLogWriter _log;
    private readonly SocketNetwork _network;
    private readonly FileDisk _disk;
    private readonly CommitTurn _turn;
    private readonly EventLoop _eventLoop;
    private readonly Certificates? _certificates;
    private readonly HashSet<int> _resources;
    private readonly ConcurrentDictionary<ulong, bool> _begun = new();
    private ulong _transactions;

    private TwoPhaseCommit(TwoPhaseCommitOptions options)
    {
        _resources = [.. options.Here.Keys, .. options.Elsewhere.Keys];
        _network = SocketNetwork.ForThisPlatform(_eventLog);
        _disk = new FileDisk(_network.Wakeup.Signal);
        MemberStore? store = null;
        try
        {
            store = MemberStore.Open(
                _disk,
                new StorageOptions
                {
                    DataDirectory = Path.GetFullPath(options.Data),
                    Self = new ReplicaId((byte)options.Here.Keys.Min()),
                    HasUnreplicatedRecords = true,
                    SegmentBytes = SegmentBytes,
                    MaxEntryBytes = MaxEntryBytes,
                    MayResetDirectory = static _ => false, // no other process has a copy of these votes
                },
                new SystemSeed(),
                _eventLog
            );
            _certificates =
                options.TlsCertificate.Length == 0
                    ? null
                    : new Certificates(
                        new TlsFiles(options.TlsCertificate, options.TlsKey, options.TlsPassword, options.TlsAuthority),
                        (level, text) => _eventLog.Log(LogEvent.Certificate, level, text)
                    );
            INetwork links = _certificates is null
                ? _network
                : new TlsNetwork(
                    _network,
                    _certificates,
                    ClientCertificatePolicy.Need,
                    new HandshakeFailureLog(_eventLog, areMembers: true)
                );
            _turn = new CommitTurn(options, store, links, _network.Post, _eventLog);
        }
        catch (Exception no)
        {
            store?.Dispose();
            _disk.Dispose();
            _network.Dispose();
            if (no is StorageRefusal or DiskException or NetworkException or TlsException)
                throw new QuorateConfigurationException(no.Message.ReplaceLineEndings(" "), no);
            throw;
        }
        _log = new EventLogWriter(options.Logger, () => _turn.Self.Value);
        _log.Start(_eventLog);
        _eventLoop = new EventLoop(_network, _turn, _eventLog, "quorate-commit")
        {
            Ended = OnEnded,
            IsStarting = true, // no sessions depend on this loop, so slow turns are not logged
        };
        _turn.Closed = _eventLoop.Stop;
        if (_certificates is not null)
            _ = Ticker.Start("quorate-files", _certificates.CheckForChanges, Ended, _eventLog);
    }

    /// <summary>Gets a task that completes when this instance has stopped.</summary>
    /// <remarks>
    /// The result is the exception that stopped the instance, or <see langword="null"/> after a requested stop. After a failure, dispose of
    /// this instance and start a new one.
    /// </remarks>
    public Task<Exception?> Ended => _ended.Task;

    /// <summary>Starts the coordinator and resolves the transactions that an earlier run left open.</summary>
    /// <param name="options">The resources, addresses and data directory.</param>
    /// <returns>The running instance.</returns>
    /// <exception cref="QuorateConfigurationException">An option is invalid, or the data directory cannot be used.</exception>
    public static TwoPhaseCommit Start(TwoPhaseCommitOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate() is { } wrong)
            throw new QuorateConfigurationException(wrong);
        var commit = new TwoPhaseCommit(options);
        commit._turn.Start(BootClock.Now());
        commit._eventLoop.Start();
        return commit;
    }

    /// <summary>Begins a transaction and returns its name.</summary>
    /// <remarks>Do the transaction's work at each resource under this name, and then call <see cref="CommitAsync"/>.</remarks>
    /// <returns>The transaction's name.</returns>
    public string Begin()
    {
        ulong number = Interlocked.Increment(ref _transactions);
        _begun[number] = true;
        if (number > MaxOpen)
            _begun.TryRemove(number - MaxOpen, out _);
        return TransactionName.Format(new TransactionId(_turn.Self, _turn.Run, number));
    }

    /// <summary>
    /// Commits a transaction at the specified resources, or aborts it if any of them cannot commit. Call this method once per transaction.
    /// </summary>
    /// <param name="transaction">A name that <see cref="Begin"/> returned in this process.</param>
    /// <param name="resources">The participating resources, identified by their numbers in <see cref="TwoPhaseCommitOptions"/>.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the commit.</param>
    /// <returns>Whether the transaction committed, and the reason if it did not.</returns>
    /// <exception cref="ArgumentException">Another process began the transaction, or a resource is not configured.</exception>
    /// <exception cref="QuorateOutcomeUnknownException">
    /// This process is stopping, this method was already called for the transaction, or the transaction began before the last restart.
    /// </exception>
    public async Task<CommitOutcome> CommitAsync(
        string transaction,
        IEnumerable<int> resources,
        CancellationToken cancellationToken = default
    )
    {
        if (TransactionName.ParseId(transaction) is not { } id || id.Coordinator != _turn.Self)
            throw new ArgumentException($"Transaction '{transaction}' was not begun by this process.", nameof(transaction));
        int[] all = [.. resources];
        if (Array.FindIndex(all, r => !_resources.Contains(r)) is >= 0 and var unknown)
            throw new ArgumentException($"Resource {all[unknown]} is not configured.", nameof(resources));
        if (id.Run != _turn.Run || !_begun.TryRemove(id.Number, out _)) // a second vote could have a different outcome
            throw new QuorateOutcomeUnknownException($"Transaction {transaction} was already submitted, or is too old to commit.");
        var answer = new TaskCompletionSource<(AnswerKind Kind, string? Reason)>(TaskCreationOptions.RunContinuationsAsynchronously);
        var request = new CommitRequest(id, [.. all.Select(static r => new ReplicaId((byte)r))]);
        _eventLoop.Post(() => _turn.Commit(request, (kind, reason) => answer.Complete((kind, reason))));
        await Task.WhenAny(answer.Task, _ended.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (!answer.Task.IsCompleted)
            throw new QuorateOutcomeUnknownException($"This process stopped before the outcome of {transaction} was known.");
        var (kind, reason) = await answer.Task.ConfigureAwait(false);
        return kind switch
        {
            AnswerKind.Done => new CommitOutcome(true, ""),
            AnswerKind.Refused => new CommitOutcome(false, reason ?? ""),
            _ => throw new QuorateOutcomeUnknownException(reason ?? $"The outcome of transaction {transaction} is unknown."),
        };
    }

    /// <summary>Stops this instance. Prepared transactions stay prepared until the next start.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_ended.Task.IsCompleted)
            _eventLoop.Post(_turn.BeginClose);
        await _ended.Task.ConfigureAwait(false);
        await _log.FinishAsync().ConfigureAwait(false);
    }

    /// <summary>Runs on the event loop's thread as its last action.</summary>
    private void OnEnded(Exception? failure) => _ = Task.Run(() => EndAsync(failure));

    private async Task EndAsync(Exception? failure)
    {
        try
        {
            foreach (var resource in _turn.Resources)
                await resource.StopAsync().ConfigureAwait(false);
            _turn.Dispose();
            _disk.Dispose();
        }
        finally
        {
            _eventLog.End();
            _ended.TrySetResult(failure);
        }
    }
}
