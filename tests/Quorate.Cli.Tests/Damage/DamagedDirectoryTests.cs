using System.Collections.Concurrent;
using Quorate.Runtime.Signatures;
using Quorate.Shell;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests.Damage;

/// <summary>Deletes or damages each file in turn, after each command that writes a data directory (storage.md §2.6).</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class DamagedDirectoryTests(ITestOutputHelper output)
{
    /// <summary>A start mostly waits for the locks of the old cluster, so several run at once.</summary>
    private const int StartsAtOnce = 8;

    [Theory]
    [FullData("restore"), InlineData("serve, killed")]
    [FullData("serve"), FullData("serve --storage mapped"), FullData("serve --members"), FullData("serve --join")]
    [FullData("serve --import"), FullData("restore --members"), FullData("restore, serve --join"), FullData("restore, serve")]
    [FullData("recover --data"), FullData("recover --data, serve --join"), FullData("recover --group")]
    [FullData("recover --use copies"), FullData("recover --use backup"), FullData("recover --use empty")]
    public Task A_member_names_the_damaged_file_or_serves_all_data(string command) => SearchAsync(TestedCommand.Path, command);

    [Theory, NewestRelease]
    public Task A_restore_of_an_earlier_release_is_not_served_without_its_snapshots(string release) =>
        SearchAsync(EarlierRelease.Named(release).Command, "restore", static damage => damage.Name.EndsWith(".snapshot"));

    [Theory, NewestRelease, OlderReleases, Trait("Tier", "Full")]
    public Task A_recovery_of_an_earlier_release_is_not_served_without_its_snapshots(string release) =>
        SearchAsync(EarlierRelease.Named(release).Command, "recover --data, one of three", static d => d.Name.EndsWith(".snapshot"));

    [Theory, NewestRelease]
    public async Task An_earlier_release_serves_a_restore_of_this_one(string release)
    {
        using var writers = new DirectoryWriters(TestedCommand.Path, server: EarlierRelease.Named(release).Command);
        var written = await writers.WriteAsync("restore");
        await using var old = ProcessCluster.Create(
            1,
            new()
            {
                Program = EarlierRelease.Named(release).Command,
                TickTime = 100,
                ElectionTimeoutMs = null,
            }
        );
        written.TargetImage.WriteTo(old[0].Data);

        await old.StartAllAsync();

        await using var client = QuorateClient.Create(old.Servers);
        foreach (string group in written.Versions.Keys.Except([WrittenCluster.Gossip]))
            Assert.Equal(
                written.Values,
                await WrittenCluster.MapOf(client, group).ReadAllAsync().Select(static e => e.Value).ToArrayAsync()
            );
    }

    [Fact]
    public async Task After_keys_new_a_member_names_the_damaged_file_or_keeps_its_directory_id()
    {
        await using var cluster = new EmbeddedCluster();
        ConfiguredMember Create(int id) => NewMember.Create((byte)id, cluster.PathOf($"{id}"), "disk", new("127.0.0.1", Ports.Free()));
        var members = Enumerable.Range(1, 4).Select(Create).ToArray();
        await File.WriteAllLinesAsync(cluster.PathOf("keys"), members.Select(static member => KeysFile.LineOf(member)));
        var image = new DirectoryImage(cluster.PathOf("1"));

        foreach (var (number, damage) in FileDamage.Draw(image, seed: 0, everyKind: true).Index())
        {
            var options = new QuorateOptions
            {
                Id = 1,
                Data = cluster.PathOf($"copy{number}"),
                ZooKeeper = "127.0.0.1:0",
            };
            (options.Protocol, options.Keys) = ("pbft", cluster.PathOf("keys"));
            image.WriteTo(options.Data);
            damage.Apply(options.Data);
            try
            {
                await cluster.Start(options).DisposeAsync();
                Assert.Equal(members[0].Directory, new Backups.RestoreDirectory(options.Data).ReadIdentity()!.Directory);
            }
            catch (QuorateConfigurationException refusal)
            {
                Assert.True(damage.IsNamedIn(refusal.Message, options.Data), $"{damage}: {refusal.Message}");
            }
            Directory.Delete(options.Data, recursive: true);
        }
    }

    /// <summary>Without its whole store, a directory is that of a lost disk, unless a restore has marked it.</summary>
    private static bool IsLostDisk(WrittenCluster written, FileDamage damage) => damage.Name == written.Storage && !written.IsRestored;

    private async Task SearchAsync(string program, string command, Func<FileDamage, bool>? filter = null)
    {
        using var writers = new DirectoryWriters(program);
        var written = await writers.WriteAsync(command);
        bool isAlone = written.Members.Length == 0; // the copies of a cluster with a member list use the same ports
        FileDamage?[] damages =
        [
            null,
            .. Enumerable
                .Range(0, (int)Amounts.Seeds(1, isAlone ? 2u : 1u))
                .SelectMany(seed => FileDamage.Draw(written.TargetImage, seed, everyKind: Amounts.Full && isAlone))
                .Where(damage => !IsLostDisk(written, damage) && filter?.Invoke(damage) != false)
                .Distinct(),
        ];
        ConcurrentQueue<string> violations = [];

        await Parallel.ForEachAsync(
            damages,
            new ParallelOptions { MaxDegreeOfParallelism = isAlone ? StartsAtOnce : 1 },
            async (damage, _) =>
            {
                await using var start = new DamagedStart(written, damage);
                foreach (string violation in await start.RunAsync())
                    violations.Enqueue($"{damage?.ToString() ?? "No damage"}: {violation}");
            }
        );

        output.WriteLine($"{damages.Length} starts");
        Assert.True(violations.IsEmpty, string.Join('\n', violations.Order()));
    }
}
