using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Keeps one backup connection to each member that can be reached.</summary>
internal sealed class BackupLinks(QuorateClientOptions options) : IAsyncDisposable
{
    private const int ReportMillis = 2_000;

    private readonly List<BackupLink> _links = [];
    private readonly List<QuorateException> _failures = [];
    private readonly HashSet<string> _tried = [];

    public IReadOnlyList<BackupLink> All => _links;

    /// <summary>Gets the errors of the first few addresses that failed, to be appended to a message.</summary>
    public string Failures => _failures.Count == 0 ? "" : $" ({string.Join("; ", _failures.Take(3).Select(static f => f.Message))})";

    /// <summary>Connects to the specified addresses, and then to the other members that those report.</summary>
    public async Task OpenAsync(IEnumerable<string> servers, CancellationToken cancellationToken)
    {
        await AddAsync(servers, cancellationToken).ConfigureAwait(false);
        if (_links.Count == 0)
        {
            throw _failures.Find(static failure => failure is QuorateNotAllowedException)
                ?? new QuorateUnavailableException("no member can be reached" + Failures);
        }
        ThrowIfMixed();
        var others = _links.SelectMany(static link => link.Members).Where(m => m.Address.Length > 0 && !Has(m.Id));
        await AddAsync(others.Select(static m => m.Address), cancellationToken).ConfigureAwait(false);
        foreach (var stranger in _links.FindAll(link => link.ClusterId != _links[0].ClusterId))
        {
            _links.Remove(stranger); // the address of an absent member has passed to another cluster
            await stranger.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void ThrowIfMixed()
    {
        if (_links.Find(link => link.ClusterId != _links[0].ClusterId) is not { } foreign)
            return;
        throw new QuorateException(
            $"Cannot take a backup: {_links[0].Address} belongs to cluster {ClusterIds.Format(_links[0].ClusterId)} "
                + $"and {foreign.Address} to cluster {ClusterIds.Format(foreign.ClusterId)}. List the members of one cluster."
        );
    }

    /// <summary>Reports a complete backup to the members. It never throws, because the backup is valid without the report.</summary>
    public async Task ReportCompleteAsync(TimeSpan elapsed)
    {
        using var timeout = new CancellationTokenSource(ReportMillis);
        Task reports = Task.WhenAll(
            _links
                .Where(static link => link.SupportsComplete)
                .Select(link =>
                    link.RequestAsync(
                        BackupFrame.Complete,
                        w => w.Int64((long)elapsed.TotalMilliseconds),
                        static (ref _) => true,
                        timeout.Token
                    )
                )
        );
        await reports.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links)
            await link.DisposeAsync().ConfigureAwait(false);
    }

    private bool Has(int member) => _links.Exists(link => link.Member == member);

    private async Task AddAsync(IEnumerable<string> addresses, CancellationToken cancellationToken)
    {
        BackupLink[] added = [.. addresses.Where(_tried.Add).Select(static address => new BackupLink(address))];
        _links.AddRange(added);
        var failures = await Task.WhenAll(added.Select(link => TryOpenAsync(link, cancellationToken))).ConfigureAwait(false);
        foreach (var (link, failure) in added.Zip(failures))
        {
            if (failure is not null)
                _failures.Add(failure);
            else if (_links.Find(first => (first.ClusterId, first.Member) == (link.ClusterId, link.Member)) == link)
                continue;
            _links.Remove(link);
            await link.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<QuorateException?> TryOpenAsync(BackupLink link, CancellationToken cancellationToken)
    {
        try
        {
            await link.OpenAsync(options, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (QuorateException failure)
        {
            return failure;
        }
    }
}
