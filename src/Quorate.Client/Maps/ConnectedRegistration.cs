namespace Quorate.Client;

/// <summary>Implements the typed handle of a registered entry.</summary>
internal sealed class ConnectedRegistration<TValue>(RegisteredRow row, ValueFormat values) : QuorateRegistration<TValue>
{
    public override async Task UpdateAsync(TValue value, CancellationToken cancellationToken = default) =>
        await row.UpdateAsync(values.BytesOf(value), cancellationToken).ConfigureAwait(false);

    public override ValueTask DisposeAsync() => row.DisposeAsync();
}
