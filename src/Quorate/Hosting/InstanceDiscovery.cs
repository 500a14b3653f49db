using System.Net;
using Quorate.Backups;
using Quorate.Runtime.Joining;
using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>Looks for signs of other instances in DNS and in the backup directory (joining.md §2, §3.1).</summary>
/// <param name="own">The IP address or name that this instance advertises, with the port on which it listens.</param>
internal sealed class InstanceDiscovery(QuorateOptions options, Address own)
{
    private readonly Address[] _seeds = Array.ConvertAll(InstanceSettings.Seeds(options), static seed => Address.Parse(seed, out _)!.Value);

    private NameLookup?[]? _unanswered;
    private Task<string>? _backupSearch;
    private string? _backup;

    public Func<string, IPAddress[]> Resolver { get; init; } = Dns.GetHostAddresses;

    /// <param name="mayForm">Whether the instance could form a cluster now, and so must know about backups.</param>
    public Discovery Run(bool mayForm)
    {
        var results = ResolveSeeds();
        string failure = results.Max(static r => r.Failure)!;
        string? backup = mayForm && options.BackupDirectory.Length > 0 ? PollBackups() : "";
        return new Discovery(
            [.. _seeds.Zip(results).SelectMany(named => Classify(named.First, named.Second.Found))],
            backup is null && failure.Length == 0 ? $"{options.BackupDirectory} has not been read yet" : failure,
            backup ?? ""
        );
    }

    /// <summary>Lists the backups that do not name another cluster, the newest first.</summary>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory cannot be read.</exception>
    public static StoredBackup[] BackupsOf(QuorateOptions options) =>
        options.BackupDirectory.Length == 0
            ? []
            :
            [
                .. StoredBackup
                    .ListIn(options.BackupDirectory)
                    .Where(b => b.ClusterName.Length == 0 || b.ClusterName == options.ClusterName),
            ];

    internal IEnumerable<(string Address, AddressSource Source)> Classify(Address seed, IPEndPoint[] found)
    {
        if (found.Length == 0)
            return [];
        var family =
            IPAddress.TryParse(own.Host, out var ip) && Array.Exists(found, at => at.AddressFamily == ip.AddressFamily)
                ? ip.AddressFamily
                : found.Min(static at => at.AddressFamily);
        bool listsInstances =
            !IPAddress.TryParse(seed.Host, out _) && (_seeds.Length == 1 || found.Count(at => at.AddressFamily == family) > 1);
        return found.Select(at => (Endpoints.Text(at), SourceOf(at)));

        AddressSource SourceOf(IPEndPoint at) =>
            at.Port == own.Port && OwnAddress.IsLocal(at) ? AddressSource.Local
            : at.AddressFamily != family ? AddressSource.Mentioned
            : listsInstances ? AddressSource.Listed
            : AddressSource.Fixed;
    }

    /// <summary>Leaves a late answer for the next round. While the first name server is down, every answer is late.</summary>
    private (IPEndPoint[] Found, string Failure)[] ResolveSeeds()
    {
        NameLookup[] lookups = [.. _seeds.Select((seed, i) => _unanswered?[i] ?? NameLookup.Start(seed.Host, Resolver))];
        var results = OwnAddress.WaitForAll(_seeds, lookups);
        _unanswered = Array.ConvertAll(lookups, static lookup => lookup.Completion.IsCompleted ? null : lookup);
        return results;
    }

    /// <summary>Returns the last result, or null before the first. A hanging network share must not delay the addresses.</summary>
    private string? PollBackups()
    {
        if (_backupSearch is { IsCompleted: true } search)
        {
            _backupSearch = null;
            _backup = search.GetAwaiter().GetResult();
        }
        _backupSearch ??= WorkerThreads.Shared.TryRun(DescribeBackup);
        return _backup;
    }

    private string DescribeBackup()
    {
        try
        {
            return BackupsOf(options) is [var newest, ..]
                ? $"the backup {newest.Path} shows that one has existed. Start its members, or move unrelated backups away"
                : "";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"{options.BackupDirectory} may have backups of one, but cannot be read ({failure.Message}). Correct 'backupDirectory'";
        }
    }
}
