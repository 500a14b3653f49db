using Quorate.Migration.Files;
using Quorate.Migration.Import;
using static Quorate.Tests.Migration.ServerFiles;

namespace Quorate.Tests.Migration;

/// <summary>Checks the rules of zookeeper-files.md with handwritten files.</summary>
public sealed class ReplayTests : IDisposable
{
    private const long Epoch = 1L << 32;

    private readonly ServerFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_directory_without_files_has_the_empty_tree()
    {
        Assert.Equal((new ZooKeeperPosition(false, 0, 0, 0), 4), (_files.Read().Position, _files.Read().NodeCount));
        Assert.False(ZooKeeperPosition.Exists(_files.PathOf("missing"), ""));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(70_000)]
    public void A_last_log_that_was_torn_at_any_byte_is_accepted(int padding)
    {
        _files.WriteLog(OpenSession(1));
        string log = _files.WriteLog(Create(2, "/a", "BBB"));
        byte[] whole = File.ReadAllBytes(log);
        for (int length = 0; length <= whole.Length; length++)
        {
            File.WriteAllBytes(log, [.. whole[..length], .. new byte[padding]]);
            Assert.Equal(length == whole.Length ? 2 : 1, _files.Read().Position.LastZxid);
            Assert.Equal(_files.Read().Position, ZooKeeperPosition.Read(_files.Root, _files.Root));
        }
    }

    [Fact]
    public void Damage_at_any_byte_of_a_record_is_refused_with_its_offset()
    {
        string log = _files.WriteLog(Create(1, "/a"), Create(2, "/b"));
        byte[] whole = File.ReadAllBytes(log);
        int second = 16 + (whole.Length - 16) / 2;
        for (int at = 16; at < whole.Length; at++)
        {
            File.WriteAllBytes(log, [.. whole[..at], (byte)(whole[at] ^ 1), .. whole[(at + 1)..], .. new byte[1000]]);
            Assert.Contains($"{log} at offset {(at < second ? 16 : second)}:", _files.Refused().Message);
        }
        foreach (byte[] header in new[] { new byte[12], Jute(5L, 100_000) })
        {
            File.WriteAllBytes(log, [.. whole[..16], .. header, .. whole[28..]]);
            Assert.Equal(16, _files.Refused().Offset);
        }
    }

    [Theory]
    [InlineData(Epoch + 5, Epoch + 6, true)]
    [InlineData(Epoch + 5, Epoch + 7, false)]
    [InlineData(Epoch + 5, 3 * Epoch + 1, true)]
    [InlineData(Epoch + 5, 3 * Epoch + 2, false)]
    [InlineData(2 * Epoch, 2 * Epoch + 1, true)]
    [InlineData(Epoch - 1, Epoch, true)]
    [InlineData(2 * Epoch - 2, 2 * Epoch + 1, true)]
    public void Only_gaps_after_the_snapshot_are_refused(long snapshot, long next, bool accepted)
    {
        _files.WriteSnapshot(snapshot);
        string log = _files.WriteLog(Create(3, "/old"), Create(next, "/a"), Create(next, "/a"));
        if (accepted)
            Assert.Equal((next, 1), (_files.Read().Position.LastZxid, _files.Read()[0].Stat.Cversion));
        else
            Assert.Equal(log, _files.Refused().File);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(Epoch + 1, true)]
    [InlineData(2 * Epoch + 1, false)]
    public void Logs_without_a_snapshot_must_start_at_the_beginning(long first, bool accepted)
    {
        _files.WriteLog(Create(first, "/a"));
        if (accepted)
            Assert.Equal(5, _files.Read().NodeCount);
        else
            Assert.Contains("there is no snapshot", _files.Refused().Message);
    }

    [Fact]
    public void A_log_with_a_suffix_is_read_unless_the_exact_name_exists()
    {
        _files.WriteLog(Create(1, "/a"));
        ulong signature = ImportReceipt.SignatureOf(_files.Root, _files.Root);
        string log = _files.WriteLog(Create(2, "/b"), Create(3, "/c"));
        File.Move(log, log + ".fixed");
        Assert.Equal((3, 3), (_files.Read().Position.LastZxid, ZooKeeperPosition.Read(_files.Root, _files.Root).LastZxid));
        Assert.Equal(signature, ImportReceipt.SignatureOf(_files.Root, _files.Root));

        _files.WriteLog(Create(2, "/b"));
        Assert.Equal(2, _files.Read().Position.LastZxid);
        Assert.Contains(log + ".fixed is ignored", Assert.Single(_files.Read().Warnings));
    }

    [Theory]
    [InlineData(".copy", 5)]
    [InlineData(".tmp", 0)]
    public void A_snapshot_with_a_suffix_is_read_unless_it_is_temporary(string suffix, long zxid)
    {
        string snapshot = _files.WriteSnapshot(5);
        File.Move(snapshot, snapshot + suffix);
        Assert.Equal(zxid, _files.Read().Position.LastZxid);
    }

    [Fact]
    public void An_empty_log_or_a_new_epoch_does_not_hide_a_gap()
    {
        _files.WriteLog(OpenSession(1));
        File.WriteAllBytes(_files.PathOf("log.3"), []);
        Assert.Equal(_files.PathOf("log.3"), _files.Refused().File);
        File.Move(_files.PathOf("log.3"), _files.PathOf("snapshot.3"));
        _files.WriteLog(OpenSession(Epoch + 1));
        Assert.Equal(_files.PathOf("snapshot.3"), _files.Refused().File);
    }

    [Fact]
    public void A_missing_log_directory_is_refused()
    {
        _files.WriteSnapshot(0);
        Assert.Throws<ZooKeeperFileException>(() => ZooKeeperImage.Read(_files.Root, _files.PathOf("unmounted")));
    }

    [Fact]
    public void Epochs_come_from_their_files()
    {
        _files.WriteSnapshot(Epoch);
        File.WriteAllText(_files.PathOf("currentEpoch"), "11\n");
        File.WriteAllText(_files.PathOf("acceptedEpoch"), "12");
        Assert.Equal(new ZooKeeperPosition(true, 11, 12, Epoch), _files.Read().Position);
        File.WriteAllText(_files.PathOf("currentEpoch"), "");
        Assert.Equal(_files.PathOf("currentEpoch"), _files.Refused().File);
    }

    [Fact]
    public void The_log_must_supply_newer_stats_and_ACLs_of_a_snapshot_without_a_digest()
    {
        _files.WriteSnapshot(1, ("/a", new PersistedStat { Mzxid = 2 }, 9));
        Assert.Contains("the logs do not reach", _files.Refused().Message);
        _files.WriteLog(Transaction(2, 5, Jute("/a", "", 1)));
        Assert.Contains("the ACL of /a is missing", _files.Refused().Message);
        _files.WriteLog(Transaction(3, 7, Jute("/a", 1, 3, "sasl", "bob", 1)));
        var image = _files.Read();
        Assert.Equal([new ZooKeeperAcl(3, "sasl", "bob")], image.Acls[image[image.Find("/a"u8)].Acl]);
    }

    [Theory]
    [InlineData(PersistedStat.TtlOwner | 500, false, "Ttl")]
    [InlineData(PersistedStat.ContainerOwner | 500, false, "Ttl")]
    [InlineData(PersistedStat.ContainerOwner, false, "Container")]
    [InlineData(PersistedStat.TtlOwner | 500, true, "Ephemeral")]
    [InlineData(PersistedStat.TtlOwner | 1L << 40, false, null)]
    [InlineData(7, false, null)]
    public void Owners_are_classified_and_orphans_are_removed(long owner, bool hasSession, string? kind)
    {
        _files.WriteSnapshot(1, ("/a", new PersistedStat { EphemeralOwner = owner }, -1));
        _files.WriteLog(OpenSession(2, hasSession ? owner : 8));
        var image = _files.Read();
        int node = image.Find("/a"u8);
        Assert.Equal(kind, node < 0 ? null : image[node].Kind.ToString());
        Assert.Equal(kind is null ? (1, 2L) : (0, 0L), (image.Warnings.Count, image[0].Stat.Pzxid));
        if (kind == "Ttl")
            Assert.Equal((500, PersistedStat.TtlOwner | 500), (image[node].Ttl, image[node].Stat.EphemeralOwner));
    }

    [Fact]
    public void A_wrong_digest_is_refused_unless_a_later_one_matches()
    {
        const long EmptyTree = 1371985504;
        _files.WriteLog(Jute(OpenSession(1), 2, EmptyTree));
        Assert.True(_files.Read().DigestVerified);
        string log = _files.WriteLog(Jute(OpenSession(1), 2, EmptyTree + 1));
        Assert.Contains($"{log} at offset 16: the data does not match", _files.Refused().Message);
        Assert.Contains("one more write", _files.Refused().Message);
        _files.WriteLog(Transaction(2, -11, Jute(2, EmptyTree)));
        Assert.True(_files.Read().DigestVerified);
        Assert.Empty(_files.Read().Sessions);
    }

    [Fact]
    public void A_wrong_digest_that_a_healthy_server_can_write_is_a_warning()
    {
        byte[][] causes = [Create(2, "/b", cversion: int.MinValue), Transaction(2, 5, Jute("/", "x", 1))];
        foreach (var (index, cause) in causes.Index())
        {
            _files.WriteLog(Create(1, "/a", cversion: index == 0 ? int.MaxValue : 1), Jute(cause, 2, 5L));
            Assert.Contains("does not match", Assert.Single(_files.Read().Warnings));
        }
    }

    [Fact]
    public void The_digest_is_verified_in_a_legacy_character_set()
    {
        long digest =
            ZooKeeperDigest.Of([], [], new PersistedStat { Cversion = 1, Pzxid = 1 })
            + ZooKeeperDigest.Of("/zookeeper"u8, [], default)
            + ZooKeeperDigest.Of([(byte)'/', 0xd6, 0xd0], [], new PersistedStat(1, 1, 1000, 1000, 0, 0, 0, 0, 1)); // GBK
        _files.WriteLog(Jute(Create(1, "/中"), 2, digest));
        Assert.True(_files.Read().DigestVerified);
        _files.WriteLog(Jute(Create(1, "/中"), 2, digest + 1));
        Assert.Contains("does not match", _files.Refused().Message);
    }

    [Fact]
    public void Reconfig_and_the_oldest_create_format_are_applied()
    {
        _files.WriteSnapshot(1);
        _files.WriteLog(Transaction(2, 16, Jute("/zookeeper/config", "version=2", -1)), Create(3, "/a")[..^4]);
        var image = _files.Read();
        Assert.Equal("version=2"u8, image[image.Find("/zookeeper/config"u8)].Data);
        Assert.Equal(1, image[0].Stat.Cversion);
    }

    [Fact]
    public void A_transaction_above_every_limit_is_read_and_reported()
    {
        const int Size = 9 << 20;
        _files.WriteLog(Create(1, "/large", new string('x', Size)));
        var image = _files.Read();
        Assert.Empty(ImageProblems.OversizedNodes(image, Size));
        Assert.Contains("/large", Assert.Single(ImageProblems.OversizedNodes(image, Size - 1)));
    }

    [Fact]
    public void A_deep_tree_is_loaded_and_removed()
    {
        string path = "";
        _files.WriteSnapshot(1, [.. Enumerable.Range(0, 3000).Select(_ => (path += "/a", default(PersistedStat), -1L))]);
        Assert.Equal(path, _files.Read().PathOf(3003));
        _files.WriteLog(Transaction(2, 2, Jute("/a")));
        Assert.Equal(4, _files.Read().NodeCount);
    }
}
