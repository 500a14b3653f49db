using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A running follow of a range of rows.</summary>
internal interface IRowFollow : IDisposable
{
    int Partitions { get; }

    /// <summary>Returns the <see cref="RowEvent"/> received since the last call. The buffer is valid until the next call.</summary>
    ValueTask<ByteWriter> TakeAsync(CancellationToken cancellationToken);
}

/// <summary>The index of a follow's partition, and the cursor after which it resumes, or null if it lists the rows.</summary>
internal readonly record struct FollowStart(int Partition, FollowCursor? Cursor);

/// <summary>
/// Buffers the changes of a follow between the client's thread and the reader. When a slow reader exceeds its byte credit, the follow
/// pauses and later resumes without a gap, so memory is bounded and other calls are not delayed (primitives.md §6).
/// </summary>
internal sealed class FollowedRows : IRowFollow, IOpenCall
{
    public const int MinCredit = 4 * 1024;
    private const int TotalCredit = 1024 * 1024;
    private readonly PartitionClient _client;
    private readonly Receiver _receiver;
    private readonly Lock _gate = new();
    private ByteWriter _received = new();
    private ByteWriter _read = new();
    private TaskCompletionSource _signal = NewSignal();
    private Exception? _end;
    private bool _isPaused;
    private DataRows? _fenced;
    private DataRows? _limited;
    private CancellationTokenRegistration _fenceEnding;

    /// <summary>The partition's session, or null while the follow is being routed.</summary>
    private volatile PartitionSession? _at;

    private volatile bool _isDisposed;

    private FollowedRows(PartitionClient client, Receiver receiver)
    {
        _client = client;
        _receiver = receiver;
        receiver.Rows = this;
    }

    public int Partitions => 1;

    /// <summary>Gets the follow and its session, or null until the existing rows have been reported and after the end.</summary>
    public (Follow Follow, PartitionSession Session)? Running =>
        _receiver.HasBegun && _end is null && _at is { } at ? (_receiver, at) : null;

    private int Credit { get; init; }

    /// <summary>Gets the bytes of the events that wait for the reader, and whether they have paused the follow.</summary>
    public (int Bytes, bool IsPaused) Backlog
    {
        get
        {
            lock (_gate)
                return (_received.Length, _isPaused);
        }
    }

    /// <summary>Starts a follow in one partition. With a cancellation token, it waits through outages of any length.</summary>
    /// <param name="partitions">The number of follows that share the credit.</param>
    /// <param name="start">Where a follow that ends at a gap starts, or null for one that lists again.</param>
    public static FollowedRows Begin(
        DataRows view,
        KeyRange range,
        CancellationToken cancellationToken,
        bool isListed = true,
        int partitions = 1,
        FollowStart? start = null
    )
    {
        if (range.IsEmpty)
            range = KeyRange.None;
        RequestSize.Check(range.First.Length + range.End.Length, "The keys that bound the watched range have");
        var receiver = new Receiver(view.Kind, view.NameBytes, range)
        {
            WaitsIndefinitely = cancellationToken.CanBeCanceled,
            IsListable = isListed,
            KeySlot = view.KeySlot,
            EndsAtGap = start is not null,
            Partition = start?.Partition ?? 0,
        };
        if (start?.Cursor is { } cursor)
            receiver.ResumeAfter(view.Client.Interceptor?.HasLostHistory(view) == true ? default : cursor);
        var rows = new FollowedRows(view.Client, receiver) { Credit = Math.Max(TotalCredit / partitions, MinCredit) };
        if (!view.Client.TryPost(receiver, rows.Begin))
            rows.End(view.Client.Closed());
        view.Client.Interceptor?.OnFollowing(rows, view);
        return rows;
    }

    /// <summary>Ends the follow when the grant of a view is over, and delivers changes only after its fence has passed again.</summary>
    /// <param name="view">A view with session reads, which are never older than the changes that were received.</param>
    public void FenceBy(DataRows view)
    {
        _fenced = view;
        _fenceEnding = view.FenceEnded.UnsafeRegister(_ => End(view.FenceLost()), null);
    }

    /// <summary>Ends the follow when the cluster of a view is replaced. Otherwise it reports every row of the new cluster.</summary>
    public void LimitTo(DataRows view) => _limited = view;

    public async ValueTask<ByteWriter> TakeAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (TryTake(out var received, out bool wasPaused))
            {
                _limited?.ThrowIfReplaced();
                if (wasPaused)
                    Post(Resume);
                if (_fenced is { } view)
                    await view.CheckFenceAsync(cancellationToken).ConfigureAwait(false);
                return _read;
            }
            await received.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _fenceEnding.Dispose();
        End(new OperationCanceledException()); // a merged follow has a pending call for each partition
        _client.End(_receiver, at => at.Core.Follows.Pause(_receiver));
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool TryTake(out Task received, out bool wasPaused)
    {
        lock (_gate)
        {
            received = _signal.Task;
            wasPaused = _isPaused;
            if (_received.Length == 0)
                return _end is null ? false : throw _end;
            (_received, _read) = (_read, _received);
            _received.Trim(Credit / 16);
            _received.Clear();
            _isPaused = false;
            if (_end is null)
                _signal = NewSignal();
            return true;
        }
    }

    private void Begin(PartitionSession at)
    {
        at.Track(this);
        _at = at;
        if (!_isDisposed)
            at.Core.Follows.Begin(_receiver);
    }

    private void Resume(PartitionSession at)
    {
        if (_end is null)
            at.Core.Follows.Resume(_receiver);
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => _at == at && _end is null;

    void IOpenCall.Restart(PartitionSession at)
    {
        _receiver.IsConfirmed = false;
        if (_receiver.IsDamaged || !_client.Outlasts(at.Failure))
            End(at.Interrupted());
        else if (Backlog.IsPaused)
            return;
        else if (_receiver.HasBegun)
            at.Core.Follows.Resume(_receiver);
        else
            at.Core.Follows.Begin(_receiver);
    }

    /// <summary>A follow waits for a lost partition only if it was never answered. In a replaced cluster it always begins again.</summary>
    private void OnUnavailable(string reason)
    {
        if ((!_receiver.WasAnswered || _at is { Core.IsReplaced: true }) && _client.TryRepost(_at, _receiver, Begin))
            _at = null;
        else
            End(_client.Unavailable(_at, reason));
    }

    private void Post(Action<PartitionSession> work)
    {
        if (_at?.TryPost(work) == false)
            End(_client.Closed());
    }

    /// <summary>Ends the follow with an error, which the reader gets after the buffered changes.</summary>
    private void End(Exception reason)
    {
        lock (_gate)
            _end ??= reason;
        _signal.TrySetResult();
    }

    private void Receive(in RowEvent received)
    {
        bool isFull;
        lock (_gate)
        {
            received.Write(_received);
            isFull = _received.Length > Credit && !_isPaused;
            _isPaused |= isFull;
            _signal.TrySetResult();
        }
        if (isFull)
            _at!.Core.Follows.Pause(_receiver);
    }

    /// <summary>Receives the follow's callbacks on the client's thread.</summary>
    private sealed class Receiver(PrimitiveKind kind, byte[] name, KeyRange range) : Follow(kind, name, range.First, range.End)
    {
        public FollowedRows Rows { get; set; } = null!;

        public int Partition { get; init; }

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value) =>
            Rows.Receive(
                new RowEvent
                {
                    Kind = exists ? RowEventKind.Present : RowEventKind.Removed,
                    IsExisting = !HasBegun,
                    Version = version,
                    Key = key,
                    Value = value,
                    Cursor = EndsAtGap && HasBegun ? Cursor : null,
                    Partition = Partition,
                }
            );

        protected internal override void OnConsistent(long version) =>
            Rows.Receive(new RowEvent { Kind = RowEventKind.Complete, Version = version });

        protected internal override void OnMissed(long version) =>
            Rows.Receive(new RowEvent { Kind = RowEventKind.Missed, Version = version });

        protected internal override void OnProgress() =>
            Rows.Receive(
                new RowEvent
                {
                    Kind = RowEventKind.Progress,
                    Cursor = Cursor,
                    Partition = Partition,
                }
            );

        protected internal override void OnRefused(string reason) =>
            Rows.End(new InvalidOperationException($"The cluster rejected the watch: {reason}"));

        protected internal override void OnNotAllowed(string reason) => Rows.End(RefusalTexts.NotAllowed(reason));

        protected internal override void OnUnavailable(string reason) => Rows.OnUnavailable(reason);
    }
}
