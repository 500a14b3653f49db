using System.Text;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Compares the watch table with a naive implementation.</summary>
public sealed class WatchTableTests
{
    private sealed class Naive
    {
        public readonly List<(int Owner, string Path, WatchModes Modes)> Rows = [];

        public void Add(int owner, string path, WatchModes modes)
        {
            int i = Rows.FindIndex(r => r.Owner == owner && r.Path == path);
            if (i < 0)
                Rows.Add((owner, path, modes));
            else
                Rows[i] = (owner, path, Rows[i].Modes | modes);
        }

        public bool Remove(int owner, string path, WatchModes modes)
        {
            int i = Rows.FindIndex(r => r.Owner == owner && r.Path == path);
            if (i < 0 || (Rows[i].Modes & modes) == 0)
                return false;
            Rows[i] = (owner, path, Rows[i].Modes & ~modes);
            if (Rows[i].Modes == 0)
                Rows.RemoveAt(i);
            return true;
        }

        public List<int> Fire(int type, string path)
        {
            var hit = new List<int>();
            var own =
                type == 4 ? WatchModes.Child | WatchModes.Persistent
                : type == 2 ? WatchModes.Any
                : WatchModes.Data | WatchModes.Persistent | WatchModes.Recursive;
            foreach (var row in Rows.ToList())
            {
                if (row.Path != path || (row.Modes & own) == 0)
                    continue;
                hit.Add(row.Owner);
                Remove(row.Owner, path, own & (WatchModes.Data | WatchModes.Child));
            }
            for (string at = path; type != 4 && at.Length > 1; )
            {
                at = at[..Math.Max(1, at.LastIndexOf('/'))];
                foreach (var row in Rows)
                    if (row.Path == at && (row.Modes & WatchModes.Recursive) != 0 && !hit.Contains(row.Owner))
                        hit.Add(row.Owner);
            }
            return hit;
        }
    }

    private static List<int> Fire(WatchTable table, int type, byte[] path)
    {
        var owners = new List<int>();
        table.BeginFire(type, path);
        while (table.FireNext(out int owner))
            if (owner >= 0)
                owners.Add(owner);
        return owners;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_table_behaves_like_a_naive_one(ulong seed)
    {
        var prng = new Prng(seed);
        var meter = new TurnMeter(12 * Work.Change);
        var table = new WatchTable(meter);
        var naive = new Naive();
        string[] paths =
        [
            .. Enumerable
                .Range(0, 40)
                .Select(i =>
                    i == 0 ? "/" : "/" + new string((char)('a' + i % 5), 1 + i) + (i % 3 == 0 ? "/x" : "") + (i % 6 == 0 ? "/y" : "")
                ),
            "/" + new string('l', 70_000),
        ];
        int steps = (int)Amounts.Of(2_000, 20_000);
        for (int step = 0; step < steps; step++)
        {
            int owner = (int)prng.Below(30);
            string path = paths[prng.Below(paths.Length)];
            byte[] bytes = Encoding.UTF8.GetBytes(path);
            var modes = (WatchModes)(1 << (int)prng.Below(4));
            switch (prng.Below(8))
            {
                case < 4:
                    table.Add(owner, bytes, modes);
                    naive.Add(owner, path, modes);
                    break;
                case 4:
                    if (prng.Chance(0.3))
                        modes = WatchModes.Any;
                    Assert.Equal(naive.Remove(owner, path, modes), table.Remove(owner, bytes, modes));
                    break;
                case 5 when prng.Chance(0.2):
                    while (!table.RemoveOwner(owner))
                        meter.BeginTurn();
                    naive.Rows.RemoveAll(r => r.Owner == owner);
                    break;
                default:
                    int type = (int)prng.Between(1, 5);
                    Assert.Equal(naive.Fire(type, path), Fire(table, type, bytes));
                    break;
            }
            Assert.Equal(naive.Rows.Count, table.Count);
            Assert.Equal(naive.Rows.FirstOrDefault(r => r.Owner == owner && r.Path == path).Modes, table.ModesOf(owner, bytes));
        }
        Assert.Equal(naive.Rows.Select(r => r.Path).Distinct().Count(), table.PathCount);
        var data = naive.Rows.Where(r => (r.Modes & ~WatchModes.Child) != 0).ToList();
        Assert.Equal(data.Count, table.DataCount);
        Assert.Equal(data.Select(r => r.Path).Distinct().Count(), table.DataPaths);
        Assert.Equal(data.Select(r => r.Owner).Distinct().Count(), table.DataOwners);
        Assert.Equal(naive.Rows.Count(r => (r.Modes & (WatchModes.Child | WatchModes.Persistent)) != 0), table.ChildCount);
    }
}
