using System.Buffers.Binary;
using System.Text;
using Quorate.Migration.Files;
using Quorate.Migration.Import;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Memory;
using Quorate.Simulation;

namespace Quorate.Cli.Tests.Import;

public sealed class ImageImportTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private ZooKeeperImage Image => ZooKeeperImage.Read(_directory.Path, _directory.Path);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_tree_keeps_every_field_and_needs_the_predicted_memory()
    {
        SampleServer.Write(_directory.Path);
        var (import, disk, s) = (new ImageImport(Image, new QuorateOptions()), new SimDisk(1), SampleServer.Stat);
        var tree = ImageImport.CopyAndLoad(disk, new ImportSeed(disk, "/d", import.Write(disk, "/d", static _ => { }).Digest), default);
        Assert.Equal(new TreeStat(s.Czxid, s.Mzxid, s.Ctime, s.Mtime, 3, 78, 5, 0, 10, 2, s.Pzxid), tree.Stat(tree.Find("/app"u8)));
        Assert.Equal(new TreeStat(7, 7, 8, 8, 0, 0, 0, 0, 0, 0, 7), tree.Stat(tree.Find("/app/empty"u8)));
        Assert.Equal((true, false), (tree.DataIsNull(tree.Find("/app/null"u8)), tree.DataIsNull(tree.Find("/app/empty"u8))));
        Assert.Equal(NodeOwner.Container, tree.OwnerOf(tree.Find("/locks"u8)));
        Assert.Equal(NodeOwner.OfTtl(SampleServer.Ttl), tree.OwnerOf(tree.Find("/ttl"u8)));
        Assert.All(SampleServer.Sessions, id => Assert.Equal(id, tree.Stat(tree.FirstEphemeral(id)).EphemeralOwner));
        Assert.Equal("count=3,bytes=10", Encoding.UTF8.GetString(tree.Data(tree.Find("/zookeeper/quota/app/zookeeper_stats"u8))));
        var acl = tree.Acl(tree.Access(tree.Find("/app/null"u8)));
        Assert.True(acl.Next() && acl is { Count: 2, Perms: 1 } && acl.Scheme.SequenceEqual("custom"u8) && acl.Id.SequenceEqual("é"u8));
        Assert.Equal(tree.Memory.Live + SampleServer.Sessions.Length * MemoryLimits.SessionBytes, import.MemoryBytes);
    }

    [Fact]
    public void Each_limit_is_accepted_and_one_more_is_refused()
    {
        SampleServer.Write(_directory.Path, ImageImport.MaxEpoch << 32, dataBytes: 5000);
        var options = new QuorateOptions { JuteMaxBuffer = 5000 };
        options.MemoryBudget = new ImageImport(Image, options).MemoryBytes + 1;
        Assert.Empty(ImageImport.Rehearse(Image, options, _directory.Path));
        Assert.Empty(Directory.GetFiles(ImportSeed.FolderIn(_directory.Path)));
        SampleServer.Write(_directory.Path, (ImageImport.MaxEpoch + 1) << 32, dataBytes: 5000, [1, 2, 3, 4, long.MaxValue]);
        options.JuteMaxBuffer--;
        options.MemoryBudget = new ImageImport(Image, options).MemoryBytes;
        Assert.Matches(
            "/app has 5000.*jute.maxbuffer.*memoryBudget.*The epoch.*0x7fffffffffffffff",
            string.Join(' ', ImageImport.Rehearse(Image, options, _directory.Path))
        );
    }

    [Fact]
    public void Passwords_follow_the_generator_of_Java() =>
        Assert.Equal(
            BinaryPrimitives.ReadUInt128LittleEndian(Convert.FromHexString("3bfd9e55352a524b3bb2a62d3a163a9e")),
            ImportedSessions.PasswordOf(SampleServer.Sessions[^1])
        );

    [Theory]
    [InlineData(0L)]
    [InlineData(0L, 0x01ff_ffff_ffff_ffff)]
    [InlineData(9L, 0x0200_0000_0000_0009, 0x0100_0000_0000_0001, 0x01ff_ffff_ffff_ffff)]
    public void New_session_ids_avoid_the_imported_ones(long counter, params long[] ids) =>
        Assert.Equal(counter, ImportedSessions.CounterFor(ids));
}
