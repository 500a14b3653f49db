namespace Quorate.Client;

internal sealed partial class ConnectedGroup
{
    public ConnectedClient Owner => _client;

    public override async Task<T> TransactAsync<T>(
        Func<QuorateTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(work);
        CallbackScope.Current?.OnTransaction(_client);
        return await RunTransactionAsync(
                (transaction, token) => new CallbackScope(_client, transaction).RunAsync(work, token),
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    /// <summary>Runs a transaction until it commits. The client's own callbacks need no <see cref="CallbackScope"/>.</summary>
    public async Task<T> RunTransactionAsync<T>(
        Func<ConnectedTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        _client.Options.Interceptor?.NoteCaller();
        var contention = new Contention(_client.Reservations, _client.Turns);
        try
        {
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var transaction = new ConnectedTransaction(_client, contention);
                T result;
                try
                {
                    result = await work(transaction, cancellationToken).ConfigureAwait(false);
                }
                catch (Exception) when (transaction.NeedsValidation && !cancellationToken.IsCancellationRequested)
                {
                    // The reads may be inconsistent or stale, which alone could have caused the exception.
                    if (await transaction.EndAsync(writes: false, cancellationToken).ConfigureAwait(false))
                        throw;
                    continue;
                }
                if (await transaction.EndAsync(writes: true, cancellationToken).ConfigureAwait(false))
                    return result;
            }
        }
        finally
        {
            contention.End();
        }
    }
}
