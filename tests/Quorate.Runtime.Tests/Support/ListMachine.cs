namespace Quorate.Runtime.Tests.Support;

/// <summary>A state machine that keeps all writes in order, so that a test sees a lost, duplicated or reordered write.</summary>
internal sealed class ListMachine : IStateMachine, ISlicedMachine, IDirectMachine
{
    public TurnMeter Meter { get; set; } = new();

    private readonly HashSet<long> _pendingEnds = [];

    public List<string> Written { get; } = [];
    public List<long> Ended { get; } = [];

    /// <summary>Gets or sets the number of turns that applying the end of a session takes.</summary>
    public int EndTurns { get; set; } = 1;

    private int _applyTurns;
    public ulong Digest
    {
        get
        {
            ulong sum = 17;
            foreach (string text in Written)
            foreach (char c in text)
                sum = (sum * 31) + c;
            return sum;
        }
    }

    public long EncodedBytes => Written.Count * 16;
    public long RowCount => Written.Count;

    public void Prepare(in PrepareContext context, ReadOnlySpan<byte> request, ByteWriter transaction) => transaction.Bytes(request);

    public void PrepareSessionEnd(long sequence, long session) => _pendingEnds.Add(session);

    public void ReleasePending(long sequence) { }

    public void ResetPending() => _pendingEnds.Clear();

    public void Apply(in ApplyContext context, ReadOnlySpan<byte> transaction, IApplySink sink, ByteWriter result)
    {
        Written.Add(System.Text.Encoding.UTF8.GetString(transaction));
        result.Bytes(transaction);
    }

    public int ApplySome(
        in ApplyContext context,
        ReadOnlySpan<byte> transaction,
        int position,
        long maxWork,
        IApplySink sink,
        ByteWriter result
    )
    {
        Apply(context, transaction, sink, result);
        return 0;
    }

    public void ApplySessionEnd(in ApplyContext context, long session, IApplySink sink) => Ended.Add(session);

    public bool TryPrepareSessionEnd(long sequence, long session, long maxWork)
    {
        if (EndTurns == 1)
            PrepareSessionEnd(sequence, session);
        return EndTurns == 1;
    }

    public bool ApplySessionEnd(in ApplyContext context, long session, IApplySink sink, int max)
    {
        if (++_applyTurns < EndTurns)
        {
            Meter.Spend(Meter.Share);
            return false;
        }
        _applyTurns = 0;
        ApplySessionEnd(context, session, sink);
        return true;
    }

    public void BeginSnapshot(ByteWriter firstSlice) => firstSlice.Text(string.Join('\n', Written));

    public int BeginSnapshot(ByteWriter firstSlice, int bytes)
    {
        BeginSnapshot(firstSlice);
        return 0;
    }

    public int RestoreSome(ReadOnlySpan<byte> slice, int bytes) => RestoreSlice(slice) ? slice.Length : -1;

    public bool WriteSnapshotSlice(int bytes, ByteWriter into) => true;

    public void AbandonSnapshot() { }

    public void BeginRestore() => Written.Clear();

    public bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        var r = new ByteReader(slice);
        string text = r.Text();
        if (text.Length > 0)
            Written.AddRange(text.Split('\n'));
        return r.Ok;
    }

    public bool EndRestore() => true;

    public void BeginAnonymousRequest(ByteWriter request) { }

    public void Answer(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer) => answer.Int64(Written.Count);

    public void ListChildren(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer) =>
        throw new NotSupportedException("A list has no children.");

    public long ChangedBy(ReadOnlySpan<byte> query) => 0;
}
