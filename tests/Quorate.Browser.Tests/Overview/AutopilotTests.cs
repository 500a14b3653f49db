namespace Quorate.Browser.Tests.Overview;

/// <summary>Tests the console of instances that join by themselves.</summary>
public sealed class AutopilotTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _firstPort = Ports.FreeRange(4);

    public void Dispose() => _directory.Dispose();

    [NeedsFact(Needs.Chromium)]
    public async Task An_operator_pauses_the_autopilot_and_a_waiting_instance_shows_why()
    {
        using var member = Serve(0);
        await member.WaitForOutputAsync("ready: id=1 ");
        await using var tab = await ConsoleTab.OpenAsync(Url(0));

        await tab.Button("Pause").ClickAsync();

        await Expect(OverviewPage.Health(tab, "warning")).ToContainTextAsync("paused");
        using var candidate = Serve(1);
        await candidate.WaitForOutputAsync("an operator has paused");
        await using var other = await ConsoleTab.OpenAsync(Url(1));
        await Expect(OverviewPage.Health(other, "warning")).ToContainTextAsync("an operator has paused");
        await tab.Button("Resume").ClickAsync();
        await Expect(OverviewPage.Health(other, "ok")).ToContainTextAsync("2 members");
        await Expect(other.Button("Pause")).ToBeVisibleAsync();
    }

    private string Url(int index) => $"http://127.0.0.1:{_firstPort + 2 + index}/";

    private ChildProcess Serve(int index)
    {
        string[] cluster = ["--join", $"127.0.0.1:{_firstPort}", "--cluster-name", "shop", "--voters", "1"];
        string[] ports = ["--peer", $"127.0.0.1:{_firstPort + index}", "--http", $"127.0.0.1:{_firstPort + 2 + index}"];
        return TestedCommand.Start(["serve", .. cluster, .. ports, "--zookeeper", "127.0.0.1:0", "--data", _directory.PathOf($"{index}")]);
    }
}
