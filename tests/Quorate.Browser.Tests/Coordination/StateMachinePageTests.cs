using System.Text.Json.Nodes;

namespace Quorate.Browser.Tests.Coordination;

[Collection(nameof(CoordinationCluster))]
public sealed class StateMachinePageTests(CoordinationCluster cluster)
{
    [Fact]
    public async Task A_mismatch_is_shown_until_the_command_repairs_it()
    {
        const string Name = "<b>ada's</b> dice";
        await using var client = cluster.Connect("casino");
        await using var kept = await client.GetGroup("shop").OpenStateMachineAsync<Dice>(Name);
        await using var wrong = await client.GetGroup("shop").OpenStateMachineAsync<Dice>(Name);
        await using var tab = await cluster.OpenAsync("state-machines");
        await Expect(tab.Main).ToContainTextAsync("No state machines to show");
        await tab.Field("Group").SelectOptionAsync("shop");
        await Expect(tab.Row(wrong.CopyName)).ToContainTextAsync("Healthy");

        wrong.QueryLocal(static dice => dice.Rolls = 100);
        await kept.ExecuteAsync(new Roll());

        var alert = tab.Main.GetByRole(AriaRole.Alert);
        await Expect(alert).ToContainTextAsync(@"quorate state-machine repair '<b>ada'\''s</b> dice' --group shop --keep COPY");
        await tab.CheckAppearanceAsync("state-machines");
        Assert.StartsWith($"{Name}: THE COPIES DIFFER", Run("list", "--prefix", "<b>").AssertSuccess());
        Assert.Contains($"copy      {wrong.CopyName}: version 1", Run("show", Name).AssertSuccess());
        Assert.Contains("pass --yes", Run("repair", Name, "--keep", kept.CopyName).Error);
        Assert.Contains("no open copy named", Run("repair", Name, "--keep", "other", "--yes").Error);

        Run("repair", Name, "--keep", kept.CopyName, "--yes").AssertSuccess();

        await Expect(alert).ToHaveCountAsync(0);
        await wrong.WaitUntilAsync(static dice => dice.Rolls == 1).WaitAsync(Wait.Timeout);
        await Expect(tab.Main.GetByText("OK", new() { Exact = true })).ToBeVisibleAsync();
    }

    [Fact]
    public async Task The_command_deletes_a_closed_machine_after_a_confirmation()
    {
        await using var client = cluster.Connect("casino");
        await using (var dice = await client.GetGroup("shop").OpenStateMachineAsync<Dice>("old"))
        {
            var shown = JsonNode.Parse(Run("show", "old", "--json").AssertSuccess())!;
            Assert.Equal(dice.CopyName, (string?)shown["copies"]![0]!["name"]);
            Assert.Contains("Close all copies", Run("delete", "old", "--yes").Error);
        }

        Assert.Contains("pass --yes", Run("delete", "old").Error);
        Assert.Equal("{\"deleted\":true}\n", Run("delete", "old", "--yes", "--json").AssertSuccess());
        Assert.Equal(3, Run("show", "old").Code);
    }

    [Fact]
    public async Task A_user_sees_only_the_machines_that_it_may_read()
    {
        using var secured = new TestCluster(1);
        secured.AddUser("app", "read=* write=* hold=*");
        secured.AddUser("ann", "read=games/");
        await secured.StartAsync();
        await using var app = QuorateClient.Create($"{secured.Servers};user=app;password={TestCluster.PasswordOf("app")}");
        foreach (string name in new[] { "games/1", "games/2", "secret" })
            await (await app.OpenStateMachineAsync<Dice>(name)).DisposeAsync();

        await using var tab = await ConsoleTab.OpenAsync(secured.Url() + "#/state-machines");
        await tab.SignInAsync("ann");

        await Expect(tab.Main.Locator("h2")).ToHaveTextAsync(["games/1", "games/2"]);
        secured.Http.DefaultRequestHeaders.Add("Quorate-Token", await secured.SignInAsync("ann"));
        Assert.True((bool)(await secured.GetAsync("api/state-machines?limit=1"))["more"]!);
        Assert.False((bool)(await secured.GetAsync("api/state-machines?limit=2"))["more"]!);
    }

    private ProcessResult Run(params string[] arguments) =>
        TestedCommand.Run(["state-machine", .. arguments, "--group", "shop", "--servers", cluster.Members.Servers]);

    private sealed record Roll : IStateMachineCommand;

    private sealed class Dice
    {
        public int Rolls { get; set; }

        public void Apply(Roll _) => Rolls++;
    }
}
