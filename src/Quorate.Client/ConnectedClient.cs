using System.Globalization;
using Quorate.Client.Core;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>Implements <see cref="QuorateClient"/> over sockets.</summary>
internal sealed partial class ConnectedClient : QuorateClient
{
    private readonly QuorateClientOptions _options;
    private readonly SessionDriver _driver;
    private ChangeMarks? _changeMarks;

    public ConnectedClient(QuorateClientOptions options)
    {
        _options = options;
        Identity.RequiredName = options.ClusterName;
        Identity.IsRetired = options.IsRetired;
        Values = new ValueFormat(options);
        Log = new ClientLog(options.LoggerFactory, options.Strict);
        foreach (string warning in options.Warnings)
            Log.Log(LogEvent.Setting, Severity.Warning, warning);
        Context = new(options, Log);
        if (options.OutlastsShortages)
            Preloading.PrepareClient();
        if (options.Tls is not null)
            Preloading.PrepareTls();
        _groups = new(StringComparer.OrdinalIgnoreCase, name => new ConnectedGroup(this, name), static group => group.HasSession);
        _driver = new SessionDriver(options.Tls, options.WrapNetwork);
        Root = Begin(options.ConnectionString.Split(','), partition: 0);
        DefaultGroup = new ConnectedGroup(this);
        Transactions = new CrossPartitionTransactions(this);
    }

    public PartitionSession Root { get; }

    public CrossPartitionTransactions Transactions { get; }

    public OwnRegistrations Registrations { get; } = new();

    public ReservationGate Reservations { get; } = new();

    public RunningUpdates Updates { get; } = new();

    public LocalTurns Turns { get; init; } = new(TimeProvider.System);

    /// <summary>Gets the marks that caches check. It is <see langword="null"/> until the first cache, so other clients pay nothing.</summary>
    public ChangeMarks? ChangeMarks => Volatile.Read(ref _changeMarks);

    public ChangeMarks StartChangeMarks() => LazyInitializer.EnsureInitialized(ref _changeMarks);

    public ValueFormat Values { get; }

    public ClientLog Log { get; }

    public override QuorateClientContext Context { get; }

    public ClusterIdentity Identity { get; } = new();

    /// <summary>Gets the options, with the connection string applied.</summary>
    public QuorateClientOptions Options => _options;

    public TimeSpan SessionTimeout => _options.SessionTimeout;

    public TimeSpan? OperationTimeout => _options.OperationTimeout;

    public ReadConsistency Reads => _options.Reads;

    public override Task ConnectAsync(CancellationToken cancellationToken = default) =>
        ConnectWait.WaitAsync(DefaultGroup.PartitionOf(Name), cancellationToken);

    public override Task<QuorateBackupResult> BackupAsync(
        Stream destination,
        IProgress<QuorateBackupProgress>? progress = null,
        CancellationToken cancellationToken = default
    ) => CopyAsync(destination, commit: static () => { }, progress, cancellationToken);

    /// <summary>Copies the cluster in the backup format. Only a copy with a <see cref="BackupRun.Commit"/> counts as a backup.</summary>
    public Task<QuorateBackupResult> CopyAsync(
        Stream destination,
        Action? commit,
        IProgress<QuorateBackupProgress>? progress,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(destination);
        if (!destination.CanWrite)
            throw new ArgumentException("The stream is not writable.", nameof(destination));
        if (_options.HasNoSockets)
            throw new InvalidOperationException("Cannot back up a test cluster without ports. Use QuorateInMemory.Start for this test.");
        return HasEnded
            ? Task.FromException<QuorateBackupResult>(Closed())
            : new BackupRun(_options, Root.Core.Servers.All, destination) { Commit = commit }.RunAsync(progress, cancellationToken);
    }

    public override async ValueTask DisposeAsync()
    {
        await Transactions.DrainAsync().ConfigureAwait(false);
        _isClosed = true;
        Root.TryPost(static root => root.Core.Close());
        await ClosePartitionsAsync().ConfigureAwait(false);
        await Root.Ended.ConfigureAwait(false);
        if (Member is not null)
            await Member.DisposeAsync().ConfigureAwait(false);
        await Log.FlushAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Determines whether waits, follows and workers continue after this exception.</summary>
    public bool Outlasts(Exception? failure) => _options.OutlastsShortages && Shortage.HasCaused(failure);

    public static Exception Closed() =>
        new ObjectDisposedException(nameof(QuorateClient), "The client was disposed. Keep one client until the application stops.");

    /// <summary>Creates the exception for a call that ended without an answer.</summary>
    public Exception Unavailable(string reason)
    {
        if (Root.Core.IsClosed)
            return Closed();
        if (Root.Core.LoginError is { Length: > 0 } denied)
            return NotAllowed(denied);
        return NoAnswer("", SessionTimeout, reason);
    }

    public QuorateNotAllowedException NotAllowed(string reason) =>
        RefusalTexts.NotAllowed(
            _options.Password is not ['"', .., '"']
                ? reason
                : reason + ". The quotes around the password were sent as part of the password. Remove them from the connection string."
        );

    /// <summary>Creates the error for a call that had no effect because no member answered. Subject and reason may be empty.</summary>
    public QuorateUnavailableException NoAnswer(string subject, TimeSpan waited, string reason)
    {
        string seconds = waited.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture);
        string tried = _options.ConnectionString.Replace(",", ", ", StringComparison.Ordinal);
        string advice = Identity.Mismatch is { Length: > 0 } mismatch
            ? mismatch
            : "Check that the addresses are correct and that a majority of the members is running.";
        return new(
            $"No member answered for {seconds} s{(subject.Length > 0 ? $" (request for {subject})" : "")}; tried {tried}. "
                + $"Last error: {(reason.Length > 0 ? reason : "no answer")}. {advice}"
        )
        {
            IsOutage = true,
        };
    }
}
