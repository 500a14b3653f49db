using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Playwright;

namespace Quorate.Integrations.Tests;

/// <summary>Runs the sample as processes, each with a silo, a hub, a job and an embedded member.</summary>
[Trait("Category", "Exclusive")]
public sealed class ScoreboardTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();
    private readonly Dictionary<int, ChildProcess> _instances = [];
    private readonly int _firstPort = Ports.FreeRange(50);

    public void Dispose()
    {
        foreach (var instance in _instances.Values)
            instance.Dispose();
        _data.Dispose();
    }

    [NeedsFact(Needs.Chromium), Trait("Tier", "Full")]
    public async Task The_page_keeps_working_when_its_instance_is_killed()
    {
        await StartAsync([1, 2, 3], "--rounds", "*/2 * * * * *");
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = Prerequisites.Chromium });
        var page = await browser.NewPageAsync();
        await page.GotoAsync(UrlOf(1));
        await ExpectAsync(page, "#state", $"Connected to the instance on port {_firstPort + 1}");
        await page.ClickAsync("#red");
        await ExpectAsync(page, "#total", "1");

        _instances[1].Kill();
        await ExpectAsync(page, "#state", $"Connected to the instance on port {_firstPort + 2}");
        await ScoreAsync(3);
        await ExpectAsync(page, "#total", "2");
        await page.ClickAsync("#blue");
        await ExpectAsync(page, "#total", "3");

        string round = await page.InnerTextAsync("#round");
        await Wait.UntilAsync(async () => await page.InnerTextAsync("#round") != round, "the job ends a round");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task State_survives_a_rolling_deployment_to_new_addresses_and_empty_disks_and_scaling_down_to_one()
    {
        string[] settings = ["--instances", "6", "--Quorate:disposable", "true", "--Quorate:maxSessionTimeout", "5s"];
        await StartAsync([1, 2, 3], settings);
        Assert.Equal(1, await ScoreAsync(1));

        for (int old = 1; old <= 3; old++)
        {
            await StartAsync([old + 3], settings);
            Stop(old);
            Assert.Equal(old + 1, await ScoreAsync(old + 3));
        }
        Stop(4, 5);

        Assert.Equal(5, await ScoreAsync(6));
        Stop(6);
    }

    private static Task ExpectAsync(IPage page, string selector, string text) =>
        Assertions.Expect(page.Locator(selector)).ToHaveTextAsync(text, new() { Timeout = (float)Wait.Timeout.TotalMilliseconds });

    private string UrlOf(int instance) => $"http://127.0.0.1:{_firstPort + instance}";

    private Task StartAsync(int[] numbers, params string[] settings)
    {
        string program = Checkout.PathOf("samples/Scoreboard/bin/Release/net11.0/Scoreboard.dll");
        foreach (int n in numbers)
            _instances[n] = ChildProcess.Start([
                "dotnet",
                program,
                "--instance",
                $"{n}",
                "--firstPort",
                $"{_firstPort}",
                "--data",
                _data.PathOf($"{n}"),
                .. settings,
            ]);
        return Task.WhenAll(numbers.Select(n => _instances[n].WaitForOutputAsync("Application started")));
    }

    private void Stop(params int[] numbers)
    {
        Array.ForEach(numbers, n => _instances[n].Signal(ChildProcess.SigTerm));
        Assert.All(numbers, n => Assert.True(_instances[n].WaitForExitCode() == 0, _instances[n].Tail()));
    }

    /// <summary>Adds a point, and returns the total.</summary>
    private async Task<int> ScoreAsync(int instance)
    {
        await using var connection = new HubConnectionBuilder().WithUrl(UrlOf(instance) + "/board").Build();
        await connection.StartAsync();
        await connection.InvokeAsync("Score", true);
        return (await connection.InvokeAsync<Board>("Read")).Total;
    }

    private sealed record Board(int Total);
}
