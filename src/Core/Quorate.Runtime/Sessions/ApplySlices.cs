namespace Quorate.Runtime.Sessions;

/// <summary>
/// Passes a transaction or the end of a session to the state machine. If that is expensive, it takes several slices, so that heartbeats
/// are not delayed (turns.md §4).
/// </summary>
internal sealed class ApplySlices(SessionContext context)
{
    private readonly ByteWriter _result = new(4096);
    private readonly ISlicedMachine? _machine = context.Machine as ISlicedMachine;
    private ApplyContext _applying;

    /// <summary>A copy of the unfinished transaction, or null for the end of a session.</summary>
    private byte[]? _transaction;
    private int _position;

    /// <summary>Gets a value indicating whether an entry is partly applied. Meanwhile, nothing else is prepared or applied.</summary>
    public bool IsUnfinished { get; private set; }

    /// <summary>Gets or sets a value indicating whether further commands of the same entry follow in a later turn, as in PBFT.</summary>
    public bool IsWithinSlot { get; set; }

    /// <summary>Gets a value indicating whether only pings may be answered, so that the partial state stays hidden.</summary>
    public bool IsHidden
    {
        get
        {
            bool isHidden = IsUnfinished;
            Mutants.Swap(Mutant.PartialEntryVisible, ref isHidden, _transaction is null && IsUnfinished);
            return isHidden || IsWithinSlot;
        }
    }

    /// <summary>Gets the result of the last transaction that was applied with a request for it.</summary>
    public ReadOnlySpan<byte> Result => _result.Written;

    public void Apply(in ApplyContext applying, ReadOnlySpan<byte> transaction)
    {
        _result.Clear();
        if (_machine is null)
            context.Machine.Apply(applying, transaction, context.Frontend, _result);
        else if (ApplySome(applying, transaction))
            (_applying, _transaction) = (applying, transaction.ToArray());
    }

    public void EndSession(in ApplyContext ending)
    {
        if (_machine is null)
            context.Machine.ApplySessionEnd(ending, ending.Session, context.Frontend);
        else
        {
            (_applying, IsUnfinished) = (ending, true);
            Continue();
        }
    }

    /// <summary>Applies the next slice.</summary>
    public void Continue()
    {
        if (_transaction is null)
            ContinueEnding();
        else if (!ApplySome(_applying, _transaction))
            _transaction = null;
    }

    public void Abandon() => (IsUnfinished, IsWithinSlot, _transaction, _position) = (false, false, null, 0);

    public void Trim(int maxBytes)
    {
        if (!IsUnfinished)
            _result.Trim(maxBytes);
    }

    /// <returns><see langword="true"/> if more slices remain.</returns>
    private bool ApplySome(in ApplyContext applying, ReadOnlySpan<byte> transaction)
    {
        _position = _machine!.ApplySome(applying, transaction, _position, context.Meter.Share, context.Frontend, _result);
        return IsUnfinished = _position != 0;
    }

    private void ContinueEnding()
    {
        var meter = context.Meter;
        for (long began = meter.Total; IsUnfinished && meter.Total - began <= meter.Slice; )
            IsUnfinished = !_machine!.ApplySessionEnd(_applying, _applying.Session, context.Frontend, max: 1);
    }
}
