using Quorate.Primitives;
using Quorate.Primitives.Locks;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>Reads the wait queues of locks from a member's applied state.</summary>
internal static class SimWaitQueueRows
{
    /// <summary>Returns the lock whose wait queue this change shows to be in use, or -1 if there is none.</summary>
    public static int FindBusy(in RowChange change)
    {
        if (change is not { Kind: PrimitiveKind.Lock, Exists: true, Key.Length: 0 })
            return -1;
        for (int line = 0; line < ServedPlan.Locks; line++)
            if (change.Name.SequenceEqual(SimLockRequest.BytesOf(line)))
                return line;
        return -1;
    }

    /// <summary>
    /// Returns all waiters of the named locks, which are numbered by their index in <paramref name="names"/>. Adds the locks in use to
    /// <paramref name="busy"/>; a waiter whose session ended counts until its queue has processed that end.
    /// </summary>
    public static List<SimWaiterRow> Of(SimMember member, IReadOnlyList<string> names, List<int> busy)
    {
        var found = new List<SimWaiterRow>();
        if (member.Space is not { } space)
            return found;
        for (int line = 0; line < names.Count; line++)
        {
            var rows = space.RowsOf(PrimitiveKind.Lock, System.Text.Encoding.UTF8.GetBytes(names[line]));
            for (bool any = rows.TryGetFrom([], out var row); any; any = rows.TryGetAfter(row.Key, out row))
            {
                if (row.Key.Length == 0)
                    busy.Add(line);
                if (row.Key.Length != WaitQueueKeys.EntryBytes)
                    continue;
                var r = new ByteReader(row.Value);
                var entry = WaiterEntry.Read(ref r);
                found.Add(new SimWaiterRow(line, new SimWaiterId(entry.Session, entry.Number), entry.Token, row.Version));
            }
        }
        return found;
    }

    /// <summary>Describes the rows of the named locks, for failure messages.</summary>
    public static string Describe(SimMember member, IReadOnlyList<string> names)
    {
        if (member.Space is not { } space)
            return "";
        var w = new System.Text.StringBuilder();
        foreach (string name in names)
        {
            w.Append("; ").Append(name).Append(':');
            var rows = space.RowsOf(PrimitiveKind.Lock, System.Text.Encoding.UTF8.GetBytes(name));
            for (bool any = rows.TryGetFrom([], out var row); any; any = rows.TryGetAfter(row.Key, out row))
            {
                if (row.Key.Length == 0)
                {
                    w.Append(' ').Append(WaitQueueHead.Read(row.Value));
                    continue;
                }
                if (row.Key.Length != WaitQueueKeys.EntryBytes)
                    continue;
                var r = new ByteReader(row.Value);
                var entry = WaiterEntry.Read(ref r);
                w.Append(Plain, $" [0x{entry.Session:x} join {entry.Number} came 0x{row.Created:x} token 0x{entry.Token:x}]");
            }
        }
        return w.Append(space.HasDue(long.MaxValue) ? "; rows are due" : "; no row is due").ToString();
    }

    private static System.Globalization.CultureInfo Plain => System.Globalization.CultureInfo.InvariantCulture;
}
