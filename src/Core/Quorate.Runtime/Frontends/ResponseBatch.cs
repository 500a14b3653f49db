namespace Quorate.Runtime.Frontends;

/// <summary>
/// Sends the responses of one connection's concurrent writes together while the member is busy (partitions.md §3.3). Otherwise each
/// partition answers at its own time, and the client's next writes arrive in ever smaller packets and batches.
/// </summary>
/// <param name="load">The count of writes in progress, which all connections of the member share.</param>
internal sealed class ResponseBatch(ResponseBatch.Load load)
{
    /// <summary>The longest time for which a response is deferred.</summary>
    public const long MaxDelayMicros = 20_000;

    /// <summary>The number of writes in progress at a member from which it defers responses.</summary>
    public const int BusyWrites = 32;

    /// <summary>The output of a session above which it fills packets by itself.</summary>
    public const int MaxDeferredBytes = 4096;

    private readonly Load _load = load;

    /// <summary>The sessions that have writes in progress or deferred responses, and some that recently had.</summary>
    private readonly List<Writer> _writers = [];

    private int _awaited;

    public bool HasDeferred { get; private set; }

    /// <summary>Gets the time at which the deferred responses are sent even if others are missing.</summary>
    public long Deadline { get; private set; } = Instant.Never;

    /// <summary>Sends the deferred responses if no more are awaited. Call it at the end of each turn while there are any.</summary>
    public void Poll(Instant now)
    {
        if (!HasDeferred)
            return;
        if (Deadline == Instant.Never)
        {
            Deadline = now.Micros + MaxDelayMicros;
            foreach (var writer in _writers)
                writer.AwaitPending();
        }
        if (_awaited > 0 && now.Micros < Deadline)
            return;
        HasDeferred = false;
        Deadline = Instant.Never;
        _awaited = 0;
        for (int i = _writers.Count - 1; i >= 0; i--)
            _writers[i].Release(i);
    }

    /// <summary>Counts the writes in progress of all of a member's batches.</summary>
    internal sealed class Load
    {
        public int Writes { get; set; }
    }

    /// <summary>One session's part of a batch. Its writes are answered in the order in which they began.</summary>
    internal abstract class Writer(ResponseBatch batch)
    {
        private int _pending;
        private int _awaited;
        private bool _isListed;
        private bool _hasDeferred;

        /// <summary>Whether the partition has missed a deadline. It is not awaited until it has answered all of its writes.</summary>
        private bool _isLate;

        public void OnWrite()
        {
            _pending++;
            batch._load.Writes++;
            if (!_isListed)
                batch._writers.Add(this);
            _isListed = true;
        }

        /// <summary>Counts the end of a write. Returns false if the caller must flush the session's output itself.</summary>
        public bool TryDefer(int outputBytes)
        {
            if (_pending == 0)
                return false; // the session has closed, or the write began before it joined the batch
            bool defers = (batch.HasDeferred || batch._load.Writes >= BusyWrites) && outputBytes <= MaxDeferredBytes;
            Complete(1);
            if (defers)
                _hasDeferred = batch.HasDeferred = true;
            return defers;
        }

        public void Close()
        {
            Complete(_pending);
            if (_isListed)
                batch._writers.Remove(this);
            _isListed = false;
        }

        internal void AwaitPending()
        {
            _awaited = _isLate ? 0 : _pending;
            batch._awaited += _awaited;
        }

        /// <summary>Flushes the deferred output. A session without writes leaves the list, in which it has the specified index.</summary>
        internal void Release(int index)
        {
            bool hadDeferred = _hasDeferred;
            _isLate |= _awaited > 0;
            _awaited = 0;
            _hasDeferred = false;
            _isListed = _pending > 0;
            if (!_isListed)
                batch._writers.RemoveAt(index);
            if (hadDeferred)
                Flush();
        }

        protected abstract void Flush();

        private void Complete(int writes)
        {
            int awaited = Math.Min(writes, _awaited);
            _awaited -= awaited;
            batch._awaited -= awaited;
            _pending -= writes;
            batch._load.Writes -= writes;
            _isLate &= _pending > 0;
        }
    }
}
