namespace Quorate.Runtime.Messages;

/// <summary>Handles the items of mass events in order: at once as far as the meter allows, and otherwise in later turns.</summary>
/// <param name="mayStep">Asks the meter before each item.</param>
internal sealed class DeferredWork(Func<bool> mayStep)
{
    private readonly Queue<Func<bool>> _batches = new();
    private bool _isRunning;

    public bool IsEmpty => _batches.Count == 0;

    public void Add<T>(IEnumerable<T> items, Action<T> handle)
    {
        var remaining = items.GetEnumerator();
        _batches.Enqueue(() =>
        {
            bool hasNext = remaining.MoveNext();
            if (hasNext)
                handle(remaining.Current);
            return hasNext;
        });
        Continue();
    }

    public void Continue()
    {
        if (_isRunning)
            return; // an item has closed a connection, whose work is now queued
        _isRunning = true;
        while (_batches.TryPeek(out var next) && mayStep())
            if (!next())
                _batches.Dequeue();
        _isRunning = false;
    }
}
