using System.Diagnostics;
using System.Text.Json;

namespace Quorate.Release.Tests.Data;

/// <summary>
/// Opens the typed data and groups that a release stored. A program written for that release, compiled with today's client, must print
/// the lines that it printed then.
/// </summary>
[Trait("Tier", "Slow")]
public class KeptTypedDataTests
{
    private sealed record TypedFacts(int Members, string[] Arguments, string[] Groups, string[] Lines);

    [Theory]
    [MemberData(nameof(Released.TypedClusters), MemberType = typeof(Released))]
    public async Task Typed_data_of_an_older_release_is_complete(string release, string name)
    {
        string path = Released.PathOf(release, Path.Combine("typed", name));
        var facts = JsonSerializer.Deserialize<TypedFacts>(await File.ReadAllTextAsync(path + ".typed"), JsonSerializerOptions.Web)!;
        await using var cluster = await KeptCluster.StartAsync(path + ".tar.xz", facts.Members, facts.Arguments);

        string servers = string.Join(',', cluster.Members.Select(m => m.ZooKeeper));
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "stored", "Stored"), ["show", servers, .. facts.Groups])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var program = Process.Start(start)!; // it cancels itself after 150 s
        string[] output = await Task.WhenAll(program.StandardOutput.ReadToEndAsync(), program.StandardError.ReadToEndAsync());
        await program.WaitForExitAsync();

        Assert.True(program.ExitCode == 0, output[1]);
        Assert.Equal(facts.Lines, output[0].TrimEnd('\n').Split('\n'));
    }
}
