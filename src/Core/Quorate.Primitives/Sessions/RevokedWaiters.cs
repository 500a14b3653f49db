using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Takes a revoked session out of the locks, semaphores, elections and barriers for which it waits (sessions.md §9.1). What the session
/// holds is never touched, because its client may still rely on it.
/// </summary>
internal static class RevokedWaiters
{
    private static ReadOnlySpan<byte> Name => "revoked"u8;

    /// <summary>Determines whether a waiter whose turn has come must be removed instead of granted.</summary>
    public static bool MustSkip(in Row waiter, Rows rows)
    {
        bool isSkipped = rows.Sessions?.IsRevoked(waiter.Owner) == true && rows.Level >= Since.RevokedWaiters;
        Mutants.Swap(Mutant.RevokedWaiterGranted, ref isSkipped, false);
        return isSkipped;
    }

    /// <summary>Schedules <see cref="Remove"/>, which runs when the revocation and all commands of the session are applied.</summary>
    /// <param name="from">The full key of the first row to examine.</param>
    public static void Schedule(long session, ReadOnlySpan<byte> from, Rows rows)
    {
        bool isEnabled = rows.Level >= Since.RevokedWaiters;
        Mutants.Swap(Mutant.RevokedWaiterStays, ref isEnabled, false);
        if (!isEnabled)
            return;
        byte[] work = [.. new byte[sizeof(long)], .. from];
        BinaryPrimitives.WriteInt64LittleEndian(work, session);
        rows.SwitchTo(PrimitiveKind.Sessions, Name);
        rows.Continue(work);
    }

    /// <summary>Ends the session's waiting rows, as the end of the session would. Their primitives learn of it from the due list.</summary>
    public static void Remove(ReadOnlySpan<byte> work, Rows rows)
    {
        long session = BinaryPrimitives.ReadInt64LittleEndian(work);
        var table = rows.Applied;
        var cursor = table.SeekOwned(session, work[sizeof(long)..]);
        while (table.AtOwned(cursor) is not 0 and var owned && table[owned].Owner == session)
        {
            if (!RowKeys.TrySplit(table.Key(owned), out var kind, out var name, out var key) || !HasWaiters(kind))
            {
                cursor = table.SeekOwned(session, [(byte)(kind + 1)]);
                continue;
            }
            if (!rows.HasBudget)
            {
                Schedule(session, table.Key(owned), rows);
                return;
            }
            rows.SwitchTo(kind, name);
            if (rows.TryGet(key, out var row) && IsWaiting(kind, new ByteReader(row.Value)))
                rows.End(key);
            cursor = table.NextOwned(cursor);
        }
    }

    private static bool HasWaiters(PrimitiveKind kind) => kind is <= PrimitiveKind.Election or PrimitiveKind.Barrier;

    /// <summary>Reads the phase of a barrier's participant or the token of an entry, which is 0 until the wait is over.</summary>
    private static bool IsWaiting(PrimitiveKind kind, ByteReader value)
    {
        bool isWaiting = (kind == PrimitiveKind.Barrier ? value.Int64() : WaiterEntry.Read(ref value).Token) == 0;
        Mutants.Swap(Mutant.RevokedHolderRemoved, ref isWaiting, true);
        return isWaiting;
    }
}
