using System.Text.Json;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests <c>quorate map history</c> and <c>quorate map undo</c> against a real member.</summary>
[Trait("Tier", "Slow")]
public sealed class MapHistoryCommandTests(ServedMember member) : IClassFixture<ServedMember>
{
    [Fact]
    public void A_mistyped_setting_is_listed_and_undone()
    {
        Run("put settings Rate 0.19");
        Assert.Equal("map settings keeps up to 10 changes per key for 30d\n", Run("history enable settings"));
        string version = Run("put settings Rate 0,2x").Trim();
        string author = $@"{Environment.MachineName}, process \d+ \(quorate run by {Environment.UserName}\)";

        Assert.Matches($@"^{version}\t\d{{4}}-\S+Z\tupdated\tRate\t0.19\t0,2x\t{author}\n$", Run("history list settings"));
        Assert.Equal("restored Rate to 0.19\n", Run("undo settings Rate"));
        Run("remove settings Rate");
        Assert.Equal("restored Rate to 0.19\n", Run($"undo settings Rate --change {version}"));
        var last = JsonElement.Parse(Run("history list settings Rate --limit 1 --json"));
        Assert.Equal(
            ("added", 0.19m),
            (last.GetProperty("change").GetString(), last.GetProperty("after").GetProperty("value").GetDecimal())
        );
        Assert.Equal("purged 4\n", Run("history purge settings --yes"));
        Assert.Equal("0.19\n", Run("get settings Rate"));
    }

    [Fact]
    public void The_keys_of_an_emptied_map_are_read_with_their_type()
    {
        Run("history enable numbers --changes 3 --age 90m");
        Run("put numbers 7 a --key-type integer");
        Run("remove numbers 7");

        Assert.Contains("\tremoved\t7\ta\t", Run("history list numbers"), StringComparison.Ordinal);
        Assert.Equal("restored 7 to a\n", Run("undo numbers 7"));
    }

    [Theory]
    [InlineData("undo none k", 3, "quorate map history enable none")]
    [InlineData("history list none", 3, "quorate map history enable none")]
    [InlineData("history enable none --changes 1001", 2, "1 to 1,000 changes per key")]
    [InlineData("history enable none --age soon", 2, "--age")]
    [InlineData("history purge none", 2, "pass --yes")]
    [InlineData("history disable none", 2, "pass --yes")]
    public void A_mistake_gets_a_message_that_names_the_remedy(string arguments, int code, string message)
    {
        var result = member.Run(["map", .. arguments.Split(' ')]);
        Assert.Equal(code, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Deleting_a_map_reports_that_its_history_remains()
    {
        Run("put plain k v");
        Run("put recorded k v");
        Run("history enable recorded");

        Assert.Empty(member.Run("delete", "map", "plain", "--yes").Error);
        Assert.Contains("quorate map history purge recorded", member.Run("delete", "map", "recorded", "--yes").Error);
    }

    private string Run(string arguments) => member.Run(["map", .. arguments.Split(' ')]).AssertSuccess();
}
