using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Bounds the memory of the responses that every replica keeps for one session until its client confirms them (sessions.md §4.6).
/// A command is charged before it is numbered, with the largest response that it can leave behind.
/// </summary>
internal sealed class UnconfirmedResponses
{
    /// <summary>The limit for one session. The responses must fit into one Welcome frame.</summary>
    public const int MaxBytes = 2 * 1024 * 1024;

    /// <summary>The memory of a response's row, without the response.</summary>
    public const int RowBytes = 128;

    /// <summary>The response to a take contains an item of up to 4 KiB.</summary>
    private const int TakeBytes = 4 * 1024 + 256;

    private const int Batches = 8;

    /// <summary>Consecutive commands are charged together when all batches are in use, which can only overstate the charge.</summary>
    private readonly (long Last, long Bytes, int Largest)[] _batches = new (long, long, int)[Batches];
    private int _count;
    private long _bytes;

    /// <summary>Gets the highest number that the client has confirmed on this connection.</summary>
    public long Confirmed { get; private set; }

    /// <summary>Gets the most memory that the response to a command can take. The response of a custom primitive is unknown.</summary>
    public static int CostOf(in ClientRequest command)
    {
        if (command.Kind == PrimitiveKind.Session)
            return 0;
        if (command is { Kind: PrimitiveKind.WorkQueue or PrimitiveKind.Queue, Operation.Code: (byte)QueueOperation.Take })
            return RowBytes + TakeBytes;
        if (command.Operation?.Has(OperationTraits.HasChanges) != true)
            return RowBytes + LargeAnswers.KeptBytes;
        var r = new ByteReader(command.Arguments);
        FenceMark.Read(ref r);
        int changes = r.Count(sizeof(long)); // the response has a number for each
        return RowBytes + Math.Max(LargeAnswers.KeptBytes, 1 + changes * sizeof(long));
    }

    /// <summary>Releases the charge of the responses up to a number.</summary>
    public void Confirm(long number)
    {
        Confirmed = Math.Max(Confirmed, number);
        int released = 0;
        while (released < _count && _batches[released].Last <= Confirmed)
            _bytes -= _batches[released++].Bytes;
        if (released > 0)
            _batches.AsSpan(released.._count).CopyTo(_batches);
        _count -= released;
    }

    /// <summary>Checks whether the session may have another response.</summary>
    /// <param name="cost">The result of <see cref="CostOf"/>.</param>
    /// <param name="hasReserve"><see langword="false"/> if a replica has used up its memory budget and its reserve.</param>
    public Refusal? Check(int cost, bool hasReserve)
    {
        if (cost == 0)
            return null;
        if (hasReserve)
        {
            return _bytes == 0 || _bytes + cost <= MaxBytes
                ? null
                : new(AnswerCode.Busy, "the unconfirmed responses of this session take 2 MiB: confirm them, and send the command again");
        }
        if (cost > MemoryLimits.ResponseAllowance)
            return new(AnswerCode.NoRoom, "a member's memory budget and its reserve are used up: send at most 100 changes per command");
        return _bytes + cost <= MemoryLimits.ResponseAllowance ? null : Refusal.SendAgain;
    }

    /// <summary>Charges a kept response that its batch cannot have covered, such as that of a custom primitive.</summary>
    public void Correct(long number, int bytes)
    {
        int batch = 0;
        while (batch < _count && _batches[batch].Last < number)
            batch++;
        if (batch == _count || bytes <= _batches[batch].Largest)
            return;
        _batches[batch].Bytes += bytes;
        _bytes += bytes;
    }

    /// <summary>Charges bytes until the command with this number is confirmed.</summary>
    public void Add(long number, int bytes)
    {
        if (bytes == 0 || number <= Confirmed)
            return;
        _bytes += bytes;
        if (_count < Batches && (_count == 0 || _batches[_count - 1].Last < number))
            _batches[_count++] = default;
        ref var last = ref _batches[_count - 1];
        last = (Math.Max(last.Last, number), last.Bytes + bytes, Math.Max(last.Largest, bytes));
    }
}
