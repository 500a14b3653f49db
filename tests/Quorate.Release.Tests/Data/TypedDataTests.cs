using Quorate.Hosting;
using Quorate.Runtime.Sessions;

namespace Quorate.Release.Tests.Data;

/// <summary>
/// Opens the data directories of earlier releases. The Stored program of each release, compiled with the current client, must print the
/// lines that it printed with that release.
/// </summary>
[Trait("Tier", "Slow")]
public class TypedDataTests
{
    public static TheoryData<string, string> Clusters =>
        Recorded.Files("typed", ".tar.xz", static name => !name.EndsWith("totem")).InThisTier();

    public static TheoryData<string, string> TotemClusters => Recorded.Files("typed", ".tar.xz", static name => name.EndsWith("totem"));

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_cluster_keeps_the_typed_data_of_an_earlier_release(string release, string name)
    {
        var recorded = RecordedCluster.Read(release, name);
        await using var cluster = new EmbeddedCluster();
        await cluster.StartMembersAsync(
            cluster.Unpack(Recorded.PathOf(release, $"typed/{name}.tar.xz"), recorded.Members, recorded.Arguments)
        );

        Assert.Equal(recorded.Lines, await StoredProgram.RunAsync(release, "show", cluster, recorded.Groups, recorded.Key));
    }

    /// <summary>Totem runs the primitives at every member, so all must change their rules at the same log position.</summary>
    [Theory, MemberData(nameof(TotemClusters)), Trait("Category", "Exclusive")]
    public async Task A_totem_cluster_keeps_the_typed_data_and_equal_states_through_a_change_of_rules(string release, string name)
    {
        var recorded = RecordedCluster.Read(release, name);
        await using var cluster = new EmbeddedCluster();
        var members = cluster.Unpack(Recorded.PathOf(release, $"typed/{name}.tar.xz"), recorded.Members, recorded.Arguments);
        await cluster.StartMembersAsync(members);
        await AssertEqualStatesAsync(cluster, RulesLevel.Initial);

        Assert.Equal(recorded.Lines, await StoredProgram.RunAsync(release, "show", cluster, recorded.Groups));
        await AssertEqualStatesAsync(cluster, Releases.Of040);

        // Each member replays its log, which has entries under both rules.
        await Task.WhenAll(cluster.Members.Select(static member => member.StopAsync()));
        await cluster.WaitUntilReadyAsync([.. members.Select(cluster.Start)]);
        await AssertEqualStatesAsync(cluster, Releases.Of040);
    }

    /// <summary>Waits until all members have the same state digest, and checks the level of their rules.</summary>
    private static async Task AssertEqualStatesAsync(EmbeddedCluster cluster, RulesLevel level)
    {
        (RulesLevel Level, ulong Digest)[] states = [];
        await cluster.WaitUntilAsync(
            async () => (states = await Task.WhenAll(StateOf(1), StateOf(2), StateOf(3))).Distinct().Count() == 1,
            "all members have the same state"
        );
        Assert.Equal(level, states[0].Level);

        Task<(RulesLevel, ulong)> StateOf(int id) =>
            MemberRunner
                .Of(cluster[id])
                .QueryAsync<(RulesLevel, ulong)>(
                    static (member, answer) => answer((member.Rules.InUse, StateSnapshots.DigestOf(member.Sessions))),
                    CancellationToken.None
                );
    }
}
