using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>Defines the duration and the user of a lease on a lock, a leadership or a work item (primitives.md §3).</summary>
internal static class Leases
{
    public const long MaxMillis = 24L * 60 * 60 * 1000;

    public static long ReadMillis(ref ByteReader r) =>
        r.Int64() is >= 1 and <= MaxMillis and var millis
            ? millis
            : throw new FunctionException($"a lease has 1 to {MaxMillis} milliseconds");

    /// <summary>Determines whether a command can take, renew or end a lease, so that its origin must be the name of its user.</summary>
    public static bool NeedsUser(in PrimitiveRequest command) =>
        command.Level >= Since.LeaseUsers
        && command.Kind switch
        {
            PrimitiveKind.Lock or PrimitiveKind.Election => (WaitQueueOperation)command.Operation
                is WaitQueueOperation.Lease
                    or WaitQueueOperation.Renew
                    or WaitQueueOperation.Return,
            PrimitiveKind.WorkQueue => IsOfHolder((QueueOperation)command.Operation),
            _ => false,
        };

    /// <summary>Determines whether an operation acts for the holder of an item. Its arguments begin with the id and the token.</summary>
    public static bool IsOfHolder(QueueOperation operation) =>
        operation
            is QueueOperation.Lease
                or QueueOperation.Extend
                or QueueOperation.Complete
                or QueueOperation.Retry
                or QueueOperation.Report;

    /// <summary>Gets the user of the command. It is empty in a cluster without users.</summary>
    public static ReadOnlySpan<byte> CallerOf(Rows rows) => rows.Level >= Since.LeaseUsers ? rows.Origin.Author : default;

    /// <summary>Determines whether the user that is stored with a lease differs from the caller.</summary>
    public static bool IsOfOtherUser(ReadOnlySpan<byte> user, Rows rows)
    {
        bool isOther = !user.IsEmpty && CallerOf(rows) is { IsEmpty: false } caller && !caller.SequenceEqual(user);
        Mutants.Swap(Mutant.LeaseOfAnyUser, ref isOther, false);
        return isOther;
    }

    /// <summary>Refuses a command for the lease of another user, and skips its remaining arguments.</summary>
    public static AnswerCode Refuse(ref ByteReader arguments, ByteWriter answer)
    {
        arguments.Bytes(arguments.Remaining);
        answer.Text("The lease belongs to another user. Only that user can renew or end it; otherwise, wait until it expires.");
        return AnswerCode.NotAllowed;
    }
}
