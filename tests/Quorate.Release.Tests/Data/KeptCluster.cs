using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Commands;
using Quorate.Shell;

namespace Quorate.Release.Tests.Data;

/// <summary>Runs today's members over a copy of the data directories that a release left.</summary>
internal sealed class KeptCluster : IAsyncDisposable
{
    private readonly DirectoryInfo _copy = Directory.CreateTempSubdirectory("quorate-release-tests-");

    public List<QuorateMember> Members { get; } = [];

    /// <summary>Unpacks the directories and returns when every member serves clients.</summary>
    public static async Task<KeptCluster> StartAsync(string archive, int members, string[] arguments)
    {
        var cluster = new KeptCluster();
        try
        {
            await UnpackAsync(archive, cluster._copy);
            string addresses = members == 1 ? "" : Addresses(members);
            for (int id = 1; id <= members; id++)
            {
                var member = new QuorateMember(cluster.OptionsOf(id, addresses, arguments), NullLogger.Instance);
                cluster.Members.Add(member);
                member.Start();
            }
            foreach (var member in cluster.Members)
            {
                var first = await Task.WhenAny(member.Serving, member.Ended).WaitAsync(TimeSpan.FromSeconds(60));
                if (first == member.Ended)
                    throw new InvalidOperationException($"member {member.Options.Id} ended", await member.Ended);
            }
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Members.Select(m => m.DisposeAsync().AsTask()));
        _copy.Delete(recursive: true);
    }

    /// <summary>The flags of `serve` that the release was given, as options.</summary>
    public static QuorateOptions OptionsOf(int id, DirectoryInfo copy, string[] arguments)
    {
        var options = new QuorateOptions
        {
            Id = id,
            Data = Path.Combine(copy.FullName, $"d{id}"),
            ZooKeeper = "127.0.0.1:0",
        };
        for (int i = 0; i < arguments.Length; i += 2)
        {
            var (flag, value) = (arguments[i], arguments[i + 1]);
            string[] given = flag == "--set" ? value.Split('=', 2) : [flag[2..], value];
            Assert.Null(Settings.Find(given[0])!.Put(options, given[1]));
        }
        return options;
    }

    private QuorateOptions OptionsOf(int id, string addresses, string[] arguments)
    {
        var options = OptionsOf(id, _copy, arguments);
        string keys = Path.Combine(_copy.FullName, "group.keys");
        if (File.Exists(keys))
            options.Keys = keys;
        else
            options.Members = addresses;
        return options;
    }

    /// <summary>The members move to other ports, as any group may.</summary>
    public static string Addresses(int count) =>
        string.Join(',', Enumerable.Range(1, count).Select(static id => $"{id}={LocalCluster.Loopback(PortClaims.Claim(1)!.Value)}"));

    /// <summary>A journal is mostly room that was never written: tar leaves it out on the disk too.</summary>
    public static async Task UnpackAsync(string archive, DirectoryInfo into)
    {
        var start = new ProcessStartInfo("tar", ["-x", "-J", "-f", archive, "-C", into.FullName]) { RedirectStandardError = true };
        using var tar = Process.Start(start)!;
        string error = await tar.StandardError.ReadToEndAsync();
        await tar.WaitForExitAsync();
        Assert.True(tar.ExitCode == 0, $"tar (with xz) could not unpack {archive}: {error}");
    }
}
