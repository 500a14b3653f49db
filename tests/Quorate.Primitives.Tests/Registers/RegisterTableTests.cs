using System.Text;
using Quorate.Primitives.Registers;

namespace Quorate.Primitives.Tests.Registers;

public class RegisterTableTests
{
    [Fact]
    public void The_newest_record_counts_and_an_empty_one_erases()
    {
        var table = new RegisterTable();
        table.Put(Record("a", "1"));
        table.Put(Record("b", "2"));
        table.Put(Record("a", "3"));
        Assert.Equal(["a=3", "b=2"], Shown(table));
        table.Put(Record("a", ""));
        Assert.Equal(["b=2"], Shown(table));
        Assert.Equal(1, table.Count);
        var other = new RegisterTable();
        other.Put(Record("b", "2"));
        Assert.Equal(other.Digest, table.Digest);
        Assert.Equal(other.Bytes, table.Bytes);
    }

    [Fact]
    public void A_malformed_record_is_rejected()
    {
        var table = new RegisterTable();
        Assert.Throws<InvariantException>(() => table.Put([1, 2, 3]));
        Assert.False(table.RestoreSlice([9, 0, 0, 0, 1]));
    }

    /// <summary>
    /// A snapshot contains each register once, as it was when the snapshot began, whatever changes meanwhile (storage.md §4.1).
    /// </summary>
    [Fact]
    public void A_snapshot_contains_the_state_at_its_start()
    {
        for (ulong seed = 1; seed <= 300; seed++)
            SnapshotWhileItChanges(new Prng(seed));
    }

    private static void SnapshotWhileItChanges(Prng prng)
    {
        var table = new RegisterTable();
        for (int i = 0; i < 40; i++)
            Change(table, ref prng);
        var before = Shown(table);
        ulong digest = table.Digest;
        table.BeginSnapshot();
        var slices = new List<byte[]>();
        var slice = new ByteWriter();
        for (bool last = false; !last; )
        {
            for (int i = 0; i < 3; i++)
                Change(table, ref prng);
            slice.Clear();
            last = table.WriteSlice(20, slice);
            slices.Add(slice.Written.ToArray());
        }
        var restored = new RegisterTable();
        restored.BeginRestore();
        Assert.All(slices, s => Assert.True(restored.RestoreSlice(s)));
        Assert.Equal(before.Order(), Shown(restored).Order());
        Assert.Equal(digest, restored.Digest);
    }

    private static void Change(RegisterTable table, ref Prng prng) =>
        table.Put(
            Record(
                "k" + prng.Below(15),
                prng.Below(4) == 0 ? "" : prng.Next().ToString("x16", System.Globalization.CultureInfo.InvariantCulture)
            )
        );

    private static byte[] Record(string key, string rest)
    {
        var w = new ByteWriter(64);
        w.Sized(Encoding.UTF8.GetBytes(key));
        w.Bytes(Encoding.UTF8.GetBytes(rest));
        return w.Written.ToArray();
    }

    private static List<string> Shown(RegisterTable table) =>
        [
            .. table
                .Records()
                .Select(r =>
                {
                    var reader = new ByteReader(r.Span);
                    string key = Encoding.UTF8.GetString(reader.Sized());
                    return key + "=" + Encoding.UTF8.GetString(reader.Bytes(reader.Remaining));
                }),
        ];
}
