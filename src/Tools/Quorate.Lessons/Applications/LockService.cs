using System.Text;
using Quorate.Lessons.Runs;
using Quorate.Primitives;
using Quorate.Primitives.Locks;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>Shows the holder and the waiters of the lock, as the member has applied them.</summary>
internal sealed class LockService(SimulatedCluster simulation) : MemberParticipant(simulation, "Quorate", simulation.Members[0])
{
    public static readonly byte[] LockName = "account"u8.ToArray();

    public static string TextOf(long token) => token == 0 ? Field.None : $"{token}";

    protected override MemberState DescribeRunning()
    {
        var entries = RootRows is { } rows ? EntriesIn(rows) : [];
        var (holder, token) = entries.Find(static entry => entry.Token != 0);
        string queue = string.Join(", ", entries.Where(static e => e.Token == 0).Select(static e => e.Client).DefaultIfEmpty(Field.None));
        return new("lockService", Tone.Neutral, [("holder", holder ?? Field.None), ("fencingToken", TextOf(token)), ("queue", queue)], []);
    }

    private static List<(string Client, long Token)> EntriesIn(RowStore store)
    {
        var entries = new List<(string, long)>();
        var rows = store.RowsOf(PrimitiveKind.Lock, LockName);
        for (bool exists = rows.TryGetFrom([], out var row); exists; exists = rows.TryGetAfter(row.Key, out row))
        {
            if (row.Key.Length != WaitQueueKeys.EntryBytes)
                continue;
            var reader = new ByteReader(row.Value);
            var entry = WaiterEntry.Read(ref reader);
            entries.Add((Encoding.UTF8.GetString(entry.Description), entry.Token));
        }
        return entries;
    }
}
