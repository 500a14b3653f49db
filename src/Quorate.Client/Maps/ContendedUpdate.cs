namespace Quorate.Client;

/// <summary>Lets a call of UpdateAsync take turns in the same queues as a transaction on its row (transactions.md §6).</summary>
internal sealed class ContendedUpdate(ConnectedClient client, DataRows rows, byte[] key) : IDisposable
{
    private const int MaxLostTurns = 3;

    private readonly Contention _contention = new(client.Reservations, client.Turns) { IsUpdate = true };
    private readonly RowName _name = RowName.Of(rows, key);
    private byte[] _value = [];
    private bool _hasStoppedWaiting;
    private int _lostTurns;

    /// <summary>Gets the <see cref="DataCall.Ticket"/> of the next write. It is null if reserving cannot help.</summary>
    public long? Ticket => _hasStoppedWaiting || _contention.CannotReserve || _lostTurns >= MaxLostTurns ? null : _contention.Ticket;

    /// <summary>Gets whether the update has reserved its row before the first read.</summary>
    public bool IsReserved { get; private set; }

    /// <summary>Waits for the first attempt's turn. Returns the row as the previous turn has left it, if that can replace a read.</summary>
    public async ValueTask<CommittedRow?> BeginAsync(bool overlaps, int generation, CancellationToken cancellationToken)
    {
        if (overlaps)
            _contention.JoinOrOpen(_name);
        await WaitAsync(token => _contention.BeforeReadAsync(_name, token), cancellationToken).ConfigureAwait(false);
        IsReserved = !_hasStoppedWaiting && await _contention.TryReserveHotAsync(rows, key, _name, cancellationToken).ConfigureAwait(false);
        return TakeCarried(generation);
    }

    /// <summary>Waits like <see cref="BeginAsync"/> after a refused write, which was sent at the specified time.</summary>
    public async ValueTask<CommittedRow?> RetryAsync(bool isBusy, long sentAt, int generation, CancellationToken cancellationToken)
    {
        if (!isBusy && _contention.Ticket != 0 && ++_lostTurns >= MaxLostTurns)
            return null; // other writers ignore the reservation, as the updates of older clients do
        _contention.OnCommitting(sentAt);
        var row = TransactedRow.Updated(await rows.PlaceAsync(key, cancellationToken).ConfigureAwait(false), key);
        await WaitAsync(token => _contention.WaitAsync([new(_name, row)], isBusy, token), cancellationToken).ConfigureAwait(false);
        return TakeCarried(generation);
    }

    /// <summary>Sends a prepared write, whose scratch buffer holds the key and the value.</summary>
    public ValueTask<bool> SendAsync(DataCall call, CancellationToken cancellationToken)
    {
        _value = call.Bytes.Written[key.Length..].ToArray();
        call.Ticket = Ticket;
        var written = rows.ChangeAsync(call, "update", cancellationToken);
        _contention.OnCommitSent();
        return written;
    }

    public void OnCommitted(long version, int generation) =>
        _contention.OnCommitted(new() { [_name] = TransactedRow.Updated(rows, key, _value) }, version, generation);

    public void Dispose() => _contention.End();

    private async ValueTask WaitAsync(Func<CancellationToken, Task> wait, CancellationToken cancellationToken) =>
        _hasStoppedWaiting = _hasStoppedWaiting || !await Contention.TryWaitAsync(rows, wait, cancellationToken).ConfigureAwait(false);

    /// <summary>A fenced read must reach a member, which records the fence.</summary>
    private CommittedRow? TakeCarried(int generation) =>
        _contention.TakeCarried(_name) is { } carried && carried.Generation == generation && !rows.IsFenced ? carried : null;
}
