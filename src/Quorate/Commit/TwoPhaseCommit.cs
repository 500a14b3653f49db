using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Quorate.Commit;
using Quorate.Hosting;
using Quorate.Protocols.AtomicCommit;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate;

/// <summary>
/// Transactions over resources of your own: all of them commit, or none does, whatever is killed meanwhile. While a process is away, what
/// it coordinates and what was prepared waits for it (docs/protocols/atomic-commit.md). Safe from any thread.
/// </summary>
[Experimental("QUORATE001")]
public sealed class TwoPhaseCommit : IAsyncDisposable
{
    private const int SegmentBytes = 1024 * 1024, MaxEntryBytes = 4096;

    /// <summary>Transactions that are begun and not committed yet: of more the oldest cannot be committed any more.</summary>
    private const ulong MostOpen = 65_536;

    /// <summary>So often it is looked whether the certificate's files have changed.</summary>
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NotesRing _notes = new();
    private readonly Task _telling;
    private readonly SocketNetwork _network;
    private readonly FileDisk _disk;
    private readonly CommitTurn _turn;
    private readonly Strand _strand;
    private readonly Certificates? _certificates;
    private readonly Timer? _looking;
    private readonly HashSet<int> _resources;
    private readonly ConcurrentDictionary<ulong, bool> _begun = new();
    private ulong _transactions;

    private TwoPhaseCommit(TwoPhaseCommitOptions options)
    {
        _resources = [.. options.Here.Keys, .. options.Elsewhere.Keys];
        _network = SocketNetwork.ForThisPlatform(_notes);
        _disk = new FileDisk(_network.Bell.Ring);
        MemberStore? store = null;
        try
        {
            store = MemberStore.Open(_disk, new StorageOptions
            {
                DataDirectory = Path.GetFullPath(options.Data), Self = new ReplicaId((byte)options.Here.Keys.Min()), OwnRecords = true,
                SegmentBytes = SegmentBytes, MaxEntryBytes = MaxEntryBytes,
                MayBeginAnew = static _ => false, // nobody else knows what was promised here
            }, new SystemSeed(), _notes);
            _certificates = options.TlsCertificate.Length == 0 ? null : new Certificates(
                new TlsFiles(options.TlsCertificate, options.TlsKey, options.TlsPassword, options.TlsAuthority),
                (level, text) => _notes.Note(NoteKind.Certificate, level, text));
            INetwork links = _certificates is null ? _network
                : new SecureDoors(_network, _certificates, AskedCertificate.Need, new HandshakeNotes(_notes, areMembers: true));
            _turn = new CommitTurn(options, store, links, _network.Post, _notes);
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
        _telling = Task.Run(() => new NoteLog(options.Logger, _turn.Self.Value).TellAsync(_notes));
        _strand = new Strand(_network, _turn, _notes, "quorate-commit")
        {
            Ended = OnEnded,
            IsStarting = true, // nobody's session hangs on a slow turn of this loop, so none is told
        };
        _turn.Closed = _strand.Stop;
        if (_certificates is not null) _looking = new Timer(_ => _certificates.Look(), null, s_look, s_look);
    }

    /// <summary>
    /// Completes when it has stopped: with what stopped it, or null when it was asked to. After a failure dispose of it and start it anew.
    /// </summary>
    public Task<Exception?> Ended => _ended.Task;

    /// <summary>Begins, and ends what an earlier run left open.</summary>
    /// <exception cref="QuorateConfigurationException">An option or the data directory cannot be used.</exception>
    public static TwoPhaseCommit Start(TwoPhaseCommitOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Refusal() is { } wrong) throw new QuorateConfigurationException(wrong);
        var commit = new TwoPhaseCommit(options);
        commit._turn.Start(BootClock.Now());
        commit._strand.Start();
        return commit;
    }

    /// <summary>A name for a new transaction. Do its work at each resource under this name, then <see cref="CommitAsync"/>.</summary>
    public string Begin()
    {
        ulong number = Interlocked.Increment(ref _transactions);
        _begun[number] = true;
        if (number > MostOpen) _begun.TryRemove(number - MostOpen, out _);
        return TransactionName.Of(new TransactionId(_turn.Self, _turn.Run, number));
    }

    /// <summary>
    /// Commits what these resources hold of a transaction that this process began, or aborts it. Once for each transaction. Cancelling ends
    /// the waiting only.
    /// </summary>
    /// <exception cref="QuorateOutcomeUnknownException">
    /// This process stops, or it was asked before, or began the transaction before its last start.
    /// </exception>
    public async Task<CommitOutcome> CommitAsync(string transaction, IEnumerable<int> resources,
        CancellationToken cancellationToken = default)
    {
        if (TransactionName.Read(transaction) is not { } id || id.Coordinator != _turn.Self)
            throw new ArgumentException($"'{transaction}' was not begun by this process", nameof(transaction));
        int[] all = [.. resources];
        if (Array.Find(all, r => !_resources.Contains(r)) is > 0 and var stranger)
            throw new ArgumentException($"there is no resource {stranger}", nameof(resources));
        if (id.Run != _turn.Run || !_begun.TryRemove(id.Number, out _)) // a second vote could end otherwise than the first
            throw new QuorateOutcomeUnknownException($"{transaction} was to be committed before, or was begun long ago");
        var answer = new TaskCompletionSource<(AnswerKind Kind, string? Reason)>(TaskCreationOptions.RunContinuationsAsynchronously);
        var request = new CommitRequest(id, [.. all.Select(static r => new ReplicaId((byte)r))]);
        _strand.Post(() => _turn.Commit(request, (kind, reason) => answer.TrySetResult((kind, reason))));
        await Task.WhenAny(answer.Task, _ended.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (!answer.Task.IsCompleted)
            throw new QuorateOutcomeUnknownException($"this process stopped before it knew what comes of {transaction}");
        var (kind, reason) = await answer.Task.ConfigureAwait(false);
        return kind switch
        {
            AnswerKind.Done => new CommitOutcome(true, ""),
            AnswerKind.Refused => new CommitOutcome(false, reason ?? ""),
            _ => throw new QuorateOutcomeUnknownException(reason ?? $"what came of {transaction} is not known"),
        };
    }

    /// <summary>Stops. What is prepared stays so until the next start.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_ended.Task.IsCompleted) _strand.Post(_turn.BeginClose);
        await _ended.Task.ConfigureAwait(false);
        await _telling.ConfigureAwait(false);
    }

    /// <summary>On the main loop's thread, its last act.</summary>
    private void OnEnded(Exception? failure) => _ = Task.Run(() => EndAsync(failure));

    private async Task EndAsync(Exception? failure)
    {
        try
        {
            if (_looking is not null) await _looking.DisposeAsync().ConfigureAwait(false);
            foreach (var resource in _turn.Resources) await resource.StopAsync().ConfigureAwait(false);
            _turn.Dispose();
            _disk.Dispose();
        }
        finally
        {
            _notes.End();
            _ended.TrySetResult(failure);
        }
    }
}
