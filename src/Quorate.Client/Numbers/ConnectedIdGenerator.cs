using System.Diagnostics;

namespace Quorate.Client;

/// <summary>
/// Reserves blocks of ids from a counter, and fetches the next block before the current one runs out. The block size adapts to last about a
/// second, so an idle client wastes few ids and a busy one rarely waits.
/// </summary>
internal sealed class ConnectedIdGenerator : QuorateIdGenerator
{
    private const long MinBlock = 16;
    private const long MaxBlock = 1 << 20;
    private static readonly TimeSpan s_short = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly DataRows _rows;
    private readonly SharedWork _fetching;
    private Block _current;
    private Block _spare;
    private long _size = MinBlock;
    private long _fetchedAt;
    private bool _isAhead;

    public ConnectedIdGenerator(DataRows rows)
    {
        _rows = rows;
        _fetching = new SharedWork(FetchAsync);
    }

    public override string Name => _rows.Name;

    public override Task<long> NextAsync(CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled<long>(cancellationToken);
        return TryTake(out long id) ? Task.FromResult(id) : WaitAndTakeAsync(cancellationToken);
    }

    private async Task<long> WaitAndTakeAsync(CancellationToken cancellationToken)
    {
        long id;
        do await _fetching.RunAsync(_rows, cancellationToken).ConfigureAwait(false);
        while (!TryTake(out id));
        return id;
    }

    private bool TryTake(out long id)
    {
        bool isLow;
        lock (_gate)
        {
            DropOutdated();
            if (_current.IsEmpty)
            {
                _current = _spare;
                _spare = default;
            }
            id = _current.Next;
            if (_current.IsEmpty)
                return false;
            _current.Next++;
            isLow = !_isAhead && _spare.IsEmpty && _current.Left < _size / 4;
            _isAhead |= isLow;
        }
        if (isLow)
            _ = FetchAheadAsync();
        return true;
    }

    private async Task FetchAheadAsync()
    {
        // Ignore failures here. The caller that runs out of ids fetches again, and receives the exception.
        await _fetching.RunAsync(_rows, default).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            _isAhead = false;
    }

    private async Task FetchAsync()
    {
        long size;
        lock (_gate)
        {
            DropOutdated();
            if (!_spare.IsEmpty)
                return;
            var since = Stopwatch.GetElapsedTime(_fetchedAt);
            if (_fetchedAt != 0 && since < s_short)
                _size = Math.Min(_size * 4, MaxBlock);
            else if (since > s_long)
                _size = Math.Max(_size / 4, MinBlock);
            size = _size;
            _fetchedAt = Stopwatch.GetTimestamp();
        }
        int generation = _rows.Client.Generation;
        long last = await ConnectedCounter.AddAsync(_rows.WithoutTimeout(), size, "next", default).ConfigureAwait(false);
        lock (_gate)
            _spare = new Block
            {
                Next = last - size + 1,
                Last = last,
                Generation = generation,
            };
    }

    /// <summary>Drops the blocks of a cluster that was replaced, because its successor may give the same ids to other clients.</summary>
    private void DropOutdated()
    {
        int generation = _rows.Client.Generation;
        if (_current.Generation != generation)
            _current = default;
        if (_spare.Generation != generation)
            _spare = default;
    }

    /// <summary>A reserved range of ids.</summary>
    private struct Block
    {
        public long Next;
        public long Last;
        public int Generation;

        public readonly bool IsEmpty => Left <= 0;

        /// <summary>Ids begin at 1.</summary>
        public readonly long Left => Next == 0 ? 0 : Last - Next + 1;
    }
}
