using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Reads the applied rows that one session owns.</summary>
internal readonly struct OwnedRows(RowTable rows, long session)
{
    /// <summary>The work of deleting a row that holds a lock, which also changes other rows.</summary>
    private const int DeletionWork = 8 * Work.Change;

    /// <summary>Determines whether the session owns a row of a primitive whose kind and name match.</summary>
    public bool Any(Func<PrimitiveKind, ReadOnlySpan<byte>, bool> match)
    {
        for (var cursor = rows.SeekOwned(session); rows.AtOwned(cursor) is not 0 and var row; cursor = rows.NextOwned(cursor))
        {
            if (rows[row].Owner != session)
                break;
            if (RowKeys.TrySplit(rows.Key(row), out var kind, out var name, out _) && match(kind, name))
                return true;
        }
        return false;
    }

    /// <summary>
    /// Spends what deleting the rows will cost, so that a leader does not propose the ends of sessions faster than they are applied. Later
    /// writes would wait behind all of them. Returns false if that exceeds a limit.
    /// </summary>
    public bool TrySpendOnDeletion(long maxWork)
    {
        long began = rows.Meter.Total;
        for (var cursor = rows.SeekOwned(session); rows.AtOwned(cursor) is not 0 and var row; cursor = rows.NextOwned(cursor))
        {
            if (rows[row].Owner != session)
                break;
            rows.Meter.Spend(DeletionWork);
            if (rows.Meter.Total - began > maxWork)
                return false;
        }
        return true;
    }

    /// <summary>Lists rows from a full key on, without internal rows and records of transactions. The cursor is the next key.</summary>
    public ResourcePage List(ReadOnlySpan<byte> from, int max)
    {
        var items = new List<ResourceRecord>();
        var cursor = rows.SeekOwned(session, from);
        for (int bytes = 0; rows.AtOwned(cursor) is not 0 and var row && rows[row].Owner == session; )
        {
            if (!RowKeys.TrySplit(rows.Key(row), out var kind, out var name, out var key) || kind == PrimitiveKind.Transaction)
            {
                cursor = rows.SeekOwned(session, [(byte)(kind + 1)]);
                continue;
            }
            if (items.Count == max || bytes > SessionLimits.PageBytes)
                return new(items, rows.Key(row).ToArray());
            items.Add(Describe(kind, Encoding.UTF8.GetString(name), key, new ByteReader(rows.Value(row))));
            bytes += rows[row].KeyLength;
            cursor = rows.NextOwned(cursor);
        }
        return new(items, []);
    }

    private static ResourceRecord Describe(PrimitiveKind kind, string name, ReadOnlySpan<byte> key, ByteReader value)
    {
        switch (kind)
        {
            case <= PrimitiveKind.Election:
                long token = WaiterEntry.Read(ref value).Token;
                return new(kind, name, "", token == 0, token);
            case PrimitiveKind.WorkQueue or PrimitiveKind.Queue:
                var item = TakenItem.Read(ref value);
                return new(kind, name, item.Token == 0 ? "" : item.Id.ToString(CultureInfo.InvariantCulture), item.Token == 0, 0);
            case PrimitiveKind.Barrier:
                return new(kind, name, "", IsWaiting: true, 0);
            default:
                var shown = key[..Math.Min(key.Length, SessionLimits.KeyBytes)];
                bool isText = Utf8.IsValid(key) && !key.ContainsAnyInRange((byte)0, (byte)31);
                return new(kind, name, isText ? Encoding.UTF8.GetString(shown) : "0x" + Convert.ToHexString(shown), IsWaiting: false, 0);
        }
    }
}
