using Quorate.Migration.Files;
using static Quorate.Tests.Migration.ServerFiles;

namespace Quorate.Tests.Migration;

/// <summary>Checks that arbitrary damage causes only a refusal, and no large allocation.</summary>
[Trait("Tier", "Slow")]
public sealed class FuzzTests
{
    private static readonly int[] s_numbers = [0, -1, -2, 1, 2, 14, -11, 1 << 28, int.MaxValue, int.MaxValue - 68, int.MinValue];
    private static readonly int s_seeds = (int)Amounts.Seeds(60, 10_000);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_damaged_snapshot_in_any_compression_never_changes_the_result(int fromEnd)
    {
        using var files = new ServerFiles("3.9.4");
        var snapshot = files.Snapshots[^fromEnd];
        foreach (var other in files.Snapshots.Except([snapshot]).Append(files.Logs[0]))
            File.Delete(other.Path);
        byte[] original = File.ReadAllBytes(snapshot.Path);
        Fuzz(files, random => File.WriteAllBytes(snapshot.Path, Mutate(original, random)), files.Expected);
    }

    [Fact]
    public void A_damaged_snapshot_with_a_repaired_checksum_is_read_or_refused()
    {
        using var files = new ServerFiles();
        var owned = new PersistedStat { EphemeralOwner = 7 };
        string path = files.WriteSnapshot(1, ("/a", default, -1), ("/a/b", owned, -1), ("/b", owned, 3), ("/a/c", default, -1));
        files.WriteLog(Create(2, "/b"), Transaction(3, -11, []), Transaction(4, 2, Jute("/a/c")));
        byte[] content = File.ReadAllBytes(path)[..^13];
        Fuzz(files, random => File.WriteAllBytes(path, Seal(Mutate(content, random))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_damaged_log_is_read_or_refused(bool repairChecksums)
    {
        using var files = new ServerFiles("3.8.0-old-format");
        foreach (var snapshot in files.Snapshots[^2..])
            File.Delete(snapshot.Path);
        string log = files.Logs[^2].Path;
        var transactions = new List<byte[]>();
        LogReader.Read(log, (record, _) => transactions.Add(record.ToArray()), null, default);
        byte[] original = File.ReadAllBytes(files.WriteLog([.. transactions]));
        if (!repairChecksums)
            Fuzz(files, random => File.WriteAllBytes(log, Mutate(original, random)), files.Expected);
        else
            Fuzz(files, r => files.WriteLog([.. transactions.Select((t, i) => i > 0 && r.Next(40) == 0 ? Mutate(t, r) : t)]));
    }

    private static void Fuzz(ServerFiles files, Action<Random> damage, string[]? expected = null)
    {
        for (int seed = 0; seed < s_seeds; seed++)
        {
            damage(new Random(seed));
            long before = GC.GetAllocatedBytesForCurrentThread();
            string[]? state = null;
            var error = Xunit.Record.Exception(() => state = Dump(files.Read()));
            Assert.True(error is null or ZooKeeperFileException, $"Seed {seed}: {error}");
            Assert.True(state is null || expected is null || state.SequenceEqual(expected), $"Seed {seed} changed the state.");
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
        }
    }

    private static byte[] Mutate(byte[] original, Random random)
    {
        byte[] bytes = [.. original];
        int at = random.Next(random.Next(4) == 0 ? 32 : bytes.Length);
        var some = bytes.AsSpan(at, Math.Min(bytes.Length - at, random.Next(1, 16)));
        switch (random.Next(6))
        {
            case 0:
                return bytes[..at];
            case 1:
                random.NextBytes(some);
                break;
            case 2:
                some.Clear();
                break;
            case 3:
                bytes[at] = (byte)'/';
                break;
            case 4:
                Jute(s_numbers[random.Next(s_numbers.Length)]).CopyTo(bytes, Math.Min(at, bytes.Length - 4));
                break;
            default:
                bytes[at] ^= (byte)(1 << random.Next(8));
                break;
        }
        return bytes;
    }
}
