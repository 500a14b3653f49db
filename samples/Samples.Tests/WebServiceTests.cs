using System.Net;
using System.Text.RegularExpressions;
using Quorate;

namespace Samples.Tests;

/// <summary>Deploys the sample as docs/start/production.md describes, on three loopback addresses.</summary>
public sealed class WebServiceTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _peerPort = Ports.Free();
    private readonly int _clientPort = Ports.Free();

    [Theory, InlineData(false), FullData(true)]
    public async Task Three_instances_share_settings_undo_a_typo_take_backups_and_outlast_the_loss_of_one(bool restartsAll)
    {
        string secret = ChildProcess.Run(["bash", "-ec", BlockOf("sh")]).AssertSuccess();
        string key = ChildProcess
            .Run([TestedCommand.Path, "client-key"], options: new() { Environment = [("QUORATE_SECRET", secret)] })
            .AssertSuccess();
        await using var client = QuorateClient.Create($"127.0.0.1:{_clientPort};clientKey={key}");

        if (restartsAll)
            await StoreTypoAndCrashAsync(client, secret);
        using Sample one = Start(1, secret),
            two = Start(2, secret),
            three = Start(3, secret);
        if (restartsAll)
        {
            foreach (var instance in new[] { one, two, three })
                await instance.ReadAfterAsync("The application starts when its settings are valid");
            Undo(key);
        }
        using HttpClient first = await ConnectAsync(one),
            second = await ConnectAsync(two);
        if (!restartsAll)
        {
            await StoreTypoAsync(client, two, second);
            Undo(key);
        }
        int id = 0;
        await Wait.UntilAsync(async () => await OrderAsync(second, ++id, 100) == $$"""{"id":"{{id}}","total":119.00}""");
        await Wait.UntilAsync(async () => await OrderAsync(first, id, 500) == $$"""{"id":"{{id}}","total":119.00}""");
        await Wait.UntilAsync(async () => await client.GetWorkQueue<byte[]>("mails").CountAsync() == 0);
        await Wait.UntilAsync(async () => await client.GetMap<string, long>("reports").GetAsync("orders") is not null);
        await Wait.UntilAsync(() => Directory.Exists(PathOf("backups")) && Directory.GetFiles(PathOf("backups"), "*.qbak").Length > 0);

        three.Dispose();
        await Wait.UntilAsync(async () => await OrderAsync(first, 0, 0) == """{"id":"0","total":0.00}""");
        two.Dispose();
        using var refused = await first.PutAsync("orders/late?price=1", null);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
    }

    [Fact]
    public async Task An_instance_that_misses_its_configuration_does_not_start()
    {
        string program = Path.Join(
            AppContext.BaseDirectory.Replace("Samples.Tests", "WebService", StringComparison.Ordinal),
            "WebService.dll"
        );
        using var instance = ChildProcess.Start(
            ["dotnet", program, "--environment=Production", "--urls=http://127.0.0.1:0", "--Quorate:Listen=127.0.0.1:0"],
            new ChildOptions { WorkingDirectory = _directory.Path }
        );
        await instance.WaitForOutputAsync("it has no cluster in the environment Production");
    }

    public void Dispose() => _directory.Dispose();

    private static async Task<HttpClient> ConnectAsync(Sample instance) =>
        new() { BaseAddress = new Uri(await instance.ReadAfterAsync("Now listening on:")) };

    private static async Task<string> OrderAsync(HttpClient instance, int id, int price)
    {
        using var response = await instance.PutAsync($"orders/{id}?price={price}", null);
        return await response.Content.ReadAsStringAsync();
    }

    private async Task StoreTypoAndCrashAsync(QuorateClient client, string secret)
    {
        using Sample one = Start(1, secret),
            two = Start(2, secret),
            three = Start(3, secret);
        using HttpClient first = await ConnectAsync(one),
            second = await ConnectAsync(two),
            third = await ConnectAsync(three);
        await StoreTypoAsync(client, two, second);
    }

    private void Undo(string key) =>
        TestedCommand
            .Run("map", "undo", "settings", "Billing:TaxRate", "--servers", $"127.0.0.1:{_clientPort};clientKey={key}")
            .AssertSuccess();

    private static async Task StoreTypoAsync(QuorateClient client, Sample instance, HttpClient http)
    {
        var settings = client.GetMap<string, string>("settings");
        await Wait.UntilAsync(async () => await settings.History.GetStatusAsync() is not null);
        await settings.SetAsync("Billing:TaxRate", "0.19");
        int id = 0;
        await Wait.UntilAsync(async () => (await OrderAsync(http, --id, 100)).Contains("119.00", StringComparison.Ordinal));
        await settings.SetAsync("Billing:TaxRate", "0,2x");
        await instance.ReadAfterAsync("quorate map undo settings Billing:TaxRate");
        Assert.Contains("119.00", await OrderAsync(http, --id, 100), StringComparison.Ordinal);
    }

    /// <summary>Starts an instance. The arguments only separate what would be on different machines, and shorten waits.</summary>
    private Sample Start(int number, string secret)
    {
        string root = Directory.CreateDirectory(PathOf($"instance{number}")).FullName;
        File.WriteAllText(Path.Join(root, "appsettings.Production.json"), BlockOf("json"));
        return new Sample(
            "WebService",
            [
                $"--contentRoot={root}",
                "--environment=Production",
                "--urls=http://127.0.0.1:0",
                $"--Quorate:Data={root}/data",
                $"--Quorate:Peer=127.0.0.{number}:{_peerPort}",
                $"--Quorate:Listen=127.0.0.{number}:{_clientPort}",
                $"--Quorate:SegmentBytes={ClusterOptions.SmallSegmentBytes}",
                "--Quorate:BackupIntervalMs=1s",
            ],
            new Dictionary<string, string> { ["QUORATE_SECRET"] = secret }
        );
    }

    private string BlockOf(string language) =>
        Regex
            .Match(File.ReadAllText(Checkout.PathOf("docs/start/production.md")), $"(?s)```{language}\n(.*?)```")
            .Groups[1]
            .Value.Replace("10.0.0.", "127.0.0.", StringComparison.Ordinal)
            .Replace(":7101", $":{_peerPort}", StringComparison.Ordinal)
            .Replace("/var/backups/orders", PathOf("backups"), StringComparison.Ordinal);

    private string PathOf(string name) => Path.Join(_directory.Path, name);
}
