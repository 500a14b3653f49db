namespace Quorate.Client.StateMachines;

/// <summary>Notes in the catalog how far one load has come, so that a command that ends the process can be found (state-machines.md §7).</summary>
/// <param name="last">The last position of the log when the load began.</param>
internal sealed class LoadTrace(MachineCopy copy, long last)
{
    /// <summary>Each copy can send only one record after one that it does not survive, so that one is near the end.</summary>
    private const int TracedRecords = 64;
    private bool? _isOn;
    private BegunCommand? _furthest;

    /// <summary>Applies a record after a note. If an earlier load has ended in this record, each command gets its own note.</summary>
    public async Task ApplyAsync(long position, int commands, Action<Range> apply, CancellationToken token)
    {
        bool isTraced =
            commands > 0 && Math.Abs(last - position) < TracedRecords && (_isOn ??= await StartAsync(token).ConfigureAwait(false));
        int step = isTraced && _furthest?.Id.Position == position ? 1 : commands;
        int index = 0;
        do
        {
            if (isTraced)
                await NoteAsync(new(new(position, index), IsExact: step == 1, copy.Name), token).ConfigureAwait(false);
            apply(index..(index += step));
        } while (index < commands);
    }

    public Task EndAsync(CancellationToken token) => UpdateAsync(static catalog => catalog with { Begun = null }, token);

    private static bool IsFurther(BegunCommand begun, BegunCommand? than) =>
        than is null || begun.Id.IsAfter(than.Id) || (begun.Id == than.Id && begun.IsExact && !than.IsExact);

    /// <summary>A copy that serves has survived all commands, so there is nothing to find.</summary>
    private async Task<bool> StartAsync(CancellationToken token)
    {
        if ((await copy.Store.ReadCopiesAsync(token).ConfigureAwait(false)).Exists(other => other.Serves && other.Copy.Name != copy.Name))
            return false;
        _furthest = (await copy.Store.ReadCatalogAsync(token).ConfigureAwait(false)).Begun;
        return true;
    }

    private Task NoteAsync(BegunCommand begun, CancellationToken token) =>
        IsFurther(begun, _furthest)
            ? UpdateAsync(catalog => IsFurther(begun, catalog.Begun) ? catalog with { Begun = begun } : catalog, token)
            : Task.CompletedTask;

    private async Task UpdateAsync(Func<Catalog, Catalog> change, CancellationToken token)
    {
        try
        {
            if (_isOn is true)
                await copy.Store.UpdateCatalogAsync(change, token).ConfigureAwait(false);
        }
        catch (QuorateException refusal) when (refusal is QuorateNotAllowedException or QuorateUnavailableException { IsFull: true })
        {
            _isOn = false; // a copy that cannot write still serves queries
        }
    }
}
