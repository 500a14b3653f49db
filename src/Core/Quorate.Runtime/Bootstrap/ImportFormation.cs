using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Extends bootstrap so that all initial voters start from the same imported data (import.md §3). It does nothing in other clusters.
/// </summary>
internal sealed class ImportFormation(MemberOptions options, IDisk disk, MemberStore store, Mesh mesh, IEventLog eventLog) : IDisposable
{
    private const long InstallPollMicros = 1_000;

    private readonly SeedTransfer _transfer = new(disk, options.Storage.DataDirectory, mesh, eventLog);
    private SeedInstall? _install;
    private bool _isInstalled;

    public ImportChoice Choice { get; } = new(options.Self, options.Import, eventLog);

    /// <summary>Gets the failure that must stop the member.</summary>
    public DiskException? Failed { get; private set; }

    public long NextWake(Instant now) => _install is null ? Instant.Never : now.Micros + InstallPollMicros;

    public void OnLinkChanged(ReplicaId peer) => _transfer.OnLinkChanged(peer);

    /// <summary>Determines whether this member may accept an offer. If it only lacks the offer's data, it fetches that.</summary>
    public bool MayAccept(BootstrapRecord offer)
    {
        if (offer.Import is not { } chosen)
            return options.Import is null;
        if (Failed is not null || options.Import is not { } own)
            return false;
        if (own.IsNewerThan(chosen) || own.HighestEpoch > chosen.HighestEpoch)
            return false; // the offer predates this member's restart
#if MUTANTS
        if (Mutants.On(Mutant.ImportAcceptedWithoutData))
            return true;
#endif
        try
        {
            return _transfer.Obtain(chosen);
        }
        catch (DiskException failure)
        {
            return FailToFetch(failure);
        }
    }

    /// <summary>Determines whether this member may join a cluster. It fails if that would hide ZooKeeper's writes.</summary>
    public bool MayJoin(BootstrapRecord formed)
    {
        if (options.Import is not { HasData: true } own)
            return true;
        if (formed.Import is { } chosen)
            return own.Epoch <= chosen.HighestEpoch || Fail(chosen.DescribeDivergence(own.Epoch, own.Zxid));
        bool isRestored = formed.Members.Any(static m => m.Returning);
        return isRestored
            || Fail(
                "the other members have formed a cluster without ZooKeeper's data. To import it, stop all members, move "
                    + "their Quorate data directories away, and start them with --import. To join without it, move ZooKeeper's version-2 "
                    + "directories away"
            );
    }

    /// <summary>Handles a frame of <see cref="SeedTransfer"/>. It is ignored unless this member is importing.</summary>
    public void OnFrame(ReplicaId from, BootstrapFrame frame, ref ByteReader r)
    {
        var digest = r.UInt64();
        var offset = r.Int64();
        bool isChunk = frame == BootstrapFrame.SeedChunk;
        bool isLast = isChunk && r.Bool();
        var bytes = isChunk ? r.Sized() : default;
        if (r.Failed || Failed is not null || options.Import is null || store.Identity.Formed)
            return;
        try
        {
            if (isChunk)
                _transfer.OnChunk(from, digest, offset, isLast, bytes);
            else
                _transfer.OnRequest(from, digest, offset);
        }
        catch (Exception failure) when (failure is DiskException or StorageRefusal)
        {
            FailToFetch(failure);
        }
    }

    /// <summary>Determines whether the replica may start, because it has the imported data or does not need it.</summary>
    public bool IsInstalled(BootstrapRecord formed) => _isInstalled || formed.Import is null;

    /// <summary>Continues to install the imported data at an initial voter. Any other member receives it from the leader.</summary>
    public void Install(BootstrapRecord formed)
    {
        if (_isInstalled || Failed is not null || (formed.Import ?? options.Import) is null)
            return;
        try
        {
            if (_install is null && formed.Import is { } chosen)
                Begin(formed, chosen);
            if (_install?.Poll() == false)
                return;
            Dispose();
            ImportSeed.DeleteAll(disk, options.Storage.DataDirectory);
            _isInstalled = true;
        }
        catch (Exception failure) when (failure is DiskException or StorageRefusal)
        {
            Fail(
                $"the imported data cannot be installed: {Describe(failure)}. Start this member again. If the error remains, empty "
                    + $"{options.Storage.DataDirectory}, and start it with --import"
            );
        }
    }

    public void Dispose()
    {
        _install?.Dispose();
        _install = null;
    }

    private static string Describe(Exception failure) => failure is DiskException ? failure.Message : "the converted file is damaged";

    private void Begin(BootstrapRecord formed, ImportedState chosen)
    {
        store.UseRules(Since.ZooKeeperImports);
        if (store.Journal.Partition(0).Map.Last > 0)
            return;
        if (formed.Configuration.IsVoter(options.Self, store.Identity.Directory))
        {
            eventLog.Log(
                LogEvent.Import,
                Severity.Info,
                $"the cluster starts from the ZooKeeper data of member {chosen.Source.Value} ({chosen})"
            );
            _install = new SeedInstall(disk, store, formed);
        }
        else if (options.Import is not null)
            eventLog.Log(
                LogEvent.Import,
                Severity.Info,
                $"the cluster has imported ZooKeeper's data ({chosen}), so this member joins empty"
            );
    }

    private bool FailToFetch(Exception failure) =>
        Fail($"the imported data cannot be copied between members: {Describe(failure)}. Start the members again to repeat the import");

    private bool Fail(string message)
    {
        if (Failed is null)
            eventLog.Log(LogEvent.Import, Severity.Error, message);
        Failed ??= new DiskException(DiskFailure.Broken, message);
        return false;
    }
}
