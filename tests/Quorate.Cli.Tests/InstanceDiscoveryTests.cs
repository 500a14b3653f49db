using System.Net;
using System.Net.Sockets;
using Quorate.Hosting;
using Quorate.Transport.Sockets;

namespace Quorate.Cli.Tests;

/// <summary>Tests what counts as evidence of a cluster in DNS and in the backup directory (joining.md §3.1).</summary>
public sealed class InstanceDiscoveryTests : IDisposable
{
    private readonly DirectoryInfo _backups = Directory.CreateTempSubdirectory();

    public void Dispose() => _backups.Delete(recursive: true);

    [Theory]
    [InlineData("shop:1", "127.0.0.2:1", "Listed")]
    [InlineData("a:1,b:1", "127.0.0.2:1 127.0.0.3:1", "Listed Listed")]
    [InlineData("a:1,b:1", "127.0.0.2:1 [::1]:1", "Fixed Mentioned")]
    [InlineData("shop:1", "[::1]:1", "Listed")]
    [InlineData("127.0.0.2:1", "127.0.0.2:1", "Fixed")]
    [InlineData("shop:7101", "127.0.0.1:7101", "Local")]
    public void Only_some_names_list_instances(string join, string resolved, string sources)
    {
        var seed = Address.Parse(join.Split(',')[0], out _)!.Value;

        var found = Create(join).Classify(seed, Array.ConvertAll(resolved.Split(' '), IPEndPoint.Parse));

        Assert.Equal(sources, string.Join(' ', found.Select(static address => address.Source)));
    }

    [Theory, InlineData("", "old.qbak shows"), InlineData("old.qbak", "cannot be read"), InlineData("missing", "^$")]
    public async Task A_backup_without_a_name_and_an_unreadable_directory_are_evidence(string below, string evidence)
    {
        File.Copy(Restore.SampleData.FirstFormat, Path.Join(_backups.FullName, "old.qbak"));
        var discovery = Create("127.0.0.1:1", Path.Join(_backups.FullName, below));
        Assert.EndsWith("has not been read yet", discovery.Run(mayForm: true).Failure);

        await Wait.UntilAsync(() => discovery.Run(mayForm: true).Failure.Length == 0);

        Assert.Matches(evidence, discovery.Run(mayForm: true).Backup);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task An_answer_that_arrives_between_two_rounds_is_used_once()
    {
        var answer = new TaskCompletionSource<IPAddress[]>();
        IPAddress[] Resolve(string host) =>
            answer.Task.IsCompleted ? throw new SocketException((int)SocketError.TryAgain) : answer.Task.Result;
        var discovery = new InstanceDiscovery(new QuorateOptions { Join = "slow.test:1" }, new Address("127.0.0.1", 7101))
        {
            Resolver = Resolve,
        };
        Assert.EndsWith("the name server does not answer", discovery.Run(mayForm: false).Failure);

        var running = NameLookup.Start("slow.test", Resolve);
        answer.SetResult([IPAddress.Loopback]);
        await running.Completion;

        Assert.Equal("127.0.0.1:1", Assert.Single(discovery.Run(mayForm: false).Addresses).Address);
        Assert.Empty(discovery.Run(mayForm: false).Addresses);
    }

    private static InstanceDiscovery Create(string join, string backups = "") =>
        new(
            new QuorateOptions
            {
                Join = join,
                ClusterName = "shop",
                BackupDirectory = backups,
            },
            new Address("127.0.0.1", 7101)
        );
}
