using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Protocols.CasPaxos;
using Quorate.Shell;

namespace Quorate.Release.Tests.Data;

/// <summary>A register as a release left it.</summary>
internal sealed record KeptRegister(string Value, long Version);

/// <summary>How a release left a group of registers.</summary>
internal sealed record KeptRegisters(int Members, string[] Arguments, Dictionary<string, KeptRegister> Registers);

/// <summary>What a group of registers acknowledged and left on the disk is found by this release, at every member.</summary>
public class KeptRegistersTests
{
    private static readonly JsonSerializerOptions s_camelCase = new(JsonSerializerDefaults.Web);

    [Theory]
    [MemberData(nameof(Released.WithRegisters), MemberType = typeof(Released))]
    public async Task A_register_group_of_an_older_release_goes_on_with_all_that_it_had(string release)
    {
        string kept = Path.Combine("registers", "caspaxos");
        var facts = JsonSerializer.Deserialize<KeptRegisters>(File.ReadAllText(Released.PathOf(release, kept + ".json")), s_camelCase)!;
        var copy = Directory.CreateTempSubdirectory("quorate-release-tests-");
        var members = new List<RegisterGroup>();
        try
        {
            await KeptCluster.UnpackAsync(Released.PathOf(release, kept + ".tar.xz"), copy);
            string addresses = KeptCluster.Addresses(facts.Members);
            for (int id = 1; id <= facts.Members; id++)
            {
                var options = KeptCluster.OptionsOf(id, copy, facts.Arguments);
                options.Members = addresses;
                members.Add(new RegisterGroup(options, NullLogger.Instance));
                members[^1].Start();
            }
            foreach (var member in members)
                await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
            foreach (var member in members)
            foreach (var (key, left) in facts.Registers)
                Assert.Equal((key, left), (key, await ReadAsync(member, key)));
            await GoOnAsync(members, facts.Registers);
        }
        finally
        {
            await Task.WhenAll(members.Select(static m => m.DisposeAsync().AsTask()));
            copy.Delete(recursive: true);
        }
    }

    /// <summary>No version is given twice, and what was deleted stays deleted.</summary>
    private static async Task GoOnAsync(List<RegisterGroup> members, Dictionary<string, KeptRegister> kept)
    {
        Assert.False(kept.ContainsKey("r00"));
        Assert.Null(await ReadAsync(members[0], "r00"));
        var (key, left) = kept.First();
        var change = new RegisterChange(ChangeKind.WriteIf, key, Payload.Of("new"u8.ToArray()), left.Version);
        var (answer, written) = await members[1].ChangeAsync(change);
        Assert.Equal((AnswerKind.Value, RegisterOutcome.Done), (answer, written!.Outcome));
        Assert.True(written.Version > left.Version, $"version {written.Version} comes after {left.Version}");
        Assert.Equal(new KeptRegister("new", written.Version), await ReadAsync(members[2], key));
    }

    /// <summary>Null: there is no such register.</summary>
    private static async Task<KeptRegister?> ReadAsync(RegisterGroup member, string key)
    {
        var (answer, read) = await member.ChangeAsync(new RegisterChange(ChangeKind.Read, key));
        Assert.Equal(AnswerKind.Value, answer);
        return read!.Outcome == RegisterOutcome.NotFound ? null : new KeptRegister(Encoding.UTF8.GetString(read.Value.Span), read.Version);
    }
}
