using Quorate.Migration.Files;
using static Quorate.Tests.Migration.ServerFiles;

namespace Quorate.Tests.Migration;

/// <summary>Reads directories that real servers wrote under load (Fixtures/make-fixture).</summary>
public sealed class FixtureTests
{
    [Theory]
    [InlineData("3.8.0", true)]
    [InlineData("3.9.4", true)]
    [InlineData("3.8.0-old-format", false)]
    public void Every_snapshot_and_the_logs_alone_yield_what_ZooKeeper_loads(string fixture, bool hasDigest)
    {
        using var files = new ServerFiles(fixture);
        while (true)
        {
            var image = files.Read();
            Assert.Equal(files.Expected, Dump(image));
            Assert.Empty(image.Warnings);
            Assert.Equal(hasDigest, image.DigestVerified);
            Assert.Equal(image.Position, ZooKeeperPosition.Read(files.Root, files.Root));
            if (files.Snapshots is not [.., var newest])
                break;
            File.Delete(newest.Path);
        }
    }

    [Theory]
    [InlineData("3.8.0")]
    [InlineData("3.9.4")]
    public void A_fuzzy_snapshot_with_shortened_logs_is_refused_or_exact(string fixture)
    {
        using ServerFiles source = new(fixture),
            plain = new();
        var transactions = new List<byte[]>();
        foreach (var log in source.Logs)
            LogReader.Read(log.Path, (record, _) => transactions.Add(record.ToArray()), null, default);
        int refused = 0;
        foreach (var snapshot in source.Snapshots.Where(file => file.Zxid > 0))
        {
            using var files = new ServerFiles();
            File.Copy(snapshot.Path, files.PathOf(Path.GetFileName(snapshot.Path)));
            int end = (int)SnapshotReader.Read(snapshot, new ImageTree(), null, default).FuzzyEnd;
            File.Copy(plain.WriteLog([.. transactions[..end]]), files.PathOf("log.1"));
            if (Xunit.Record.Exception(files.Read) is { } error)
            {
                // The server was in the middle of the next transaction when it wrote the trailer.
                Assert.Contains("does not match ZooKeeper's digest", error.Message);
                File.Copy(plain.WriteLog([.. transactions[..(end + 1)]]), files.PathOf("log.1"), overwrite: true);
            }
            Assert.Equal(Dump(plain.Read()), Dump(files.Read()));
            if (end == snapshot.Zxid)
                continue;
            files.WriteLog([.. transactions[..(end - 1)]]);
            Assert.Contains("the logs do not reach", files.Refused().Message);
            refused++;
        }
        Assert.True(refused >= 3, "The fixture has too few fuzzy snapshots.");
    }

    [Fact]
    public void Incomplete_snapshots_are_replaced_only_if_the_logs_cover_them()
    {
        using var files = new ServerFiles("3.9.4");
        var incomplete = files.Snapshots[^3..];
        foreach (var file in incomplete)
            File.WriteAllBytes(file.Path, File.ReadAllBytes(file.Path)[..300]);
        Assert.Equal(files.Expected, Dump(files.Read()));
        Assert.Equal(3, files.Read().Warnings.Count);
        foreach (var log in files.Logs[^2..])
            File.Delete(log.Path);
        Assert.Contains(files.Refused().File, incomplete.Select(file => file.Path));
    }

    [Fact]
    public void Logs_are_found_in_both_directories()
    {
        using ServerFiles files = new("3.8.0"),
            logs = new();
        foreach (var snapshot in files.Snapshots[^2..])
            File.Delete(snapshot.Path);
        File.Move(files.Logs[^1].Path, logs.PathOf(Path.GetFileName(files.Logs[^1].Path)));
        var image = ZooKeeperImage.Read(files.Root, logs.Root);
        Assert.Equal(files.Expected, Dump(image));
        Assert.Contains("not in dataLogDir", Assert.Single(image.Warnings));
    }

    [Fact]
    public void A_purge_during_the_read_starts_it_again()
    {
        using var files = new ServerFiles("3.9.4");
        var newer = files.Snapshots[^4..];
        foreach (var file in newer)
            File.Move(file.Path, file.Path + ".tmp");
        var image = ZooKeeperImage.Read(files.Root, files.Root, _ =>
        {
            if (File.Exists(newer[^1].Path))
                return;
            File.Move(newer[^1].Path + ".tmp", newer[^1].Path);
            foreach (var file in files.Logs[..^2].Concat(files.Snapshots[..^1]))
                File.Delete(file.Path);
        });
        Assert.Equal(files.Expected, Dump(image));
    }

    [Fact]
    public void A_read_can_be_canceled()
    {
        using var files = new ServerFiles("3.9.4");
        using var cancel = new CancellationTokenSource();
        Assert.Throws<OperationCanceledException>(() => ZooKeeperImage.Read(files.Root, files.Root, _ => cancel.Cancel(), cancel.Token));
    }
}
