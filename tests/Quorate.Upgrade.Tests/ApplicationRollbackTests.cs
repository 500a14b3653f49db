using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>
/// Upgrades an application with locks, a group, jobs and a state machine while it works, and rolls it back. Its members are embedded, or
/// are separate processes that change their release with it.
/// </summary>
public sealed class ApplicationRollbackTests(ITestOutputHelper output) : IDisposable
{
    private readonly List<ChildProcess> _shops = [];

    internal static string CurrentFolder => Checkout.PathOf($"tests/Quorate.Upgrade.Tests/Shop/bin/{Configuration}/net11.0");

    private static string Configuration => new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    public void Dispose()
    {
        foreach (var shop in _shops)
        {
            output.WriteLine(shop.Tail());
            shop.Kill();
            shop.Dispose();
        }
    }

    [Theory, NewestRelease, Trait("Tier", "Full")]
    public void Embedded_members_are_upgraded_and_rolled_back_with_their_application(string release)
    {
        using var directory = new TemporaryDirectory();
        int[] ports = Ports.Free(6);
        string seeds = string.Join(',', ports[..3].Select(static port => $"127.0.0.1:{port}"));
        UpgradeAndRollBack(EarlierRelease.Named(release), 3, (index, _) =>
            [
                $"Quorate:Join={seeds}",
                $"Quorate:Peer=127.0.0.1:{ports[index]}",
                $"Quorate:ZooKeeper=127.0.0.1:{ports[3 + index]}",
                $"Quorate:Data={directory.PathOf($"{index}")}",
                "Quorate:ClusterName=shop",
                "Quorate:ElectionTimeoutMs=1000",
                "Quorate:MinSessionTimeout=15s",
                "Quorate:Groups:orders:Partitions=2",
            ]
        );
    }

    [Theory, NewestRelease, Trait("Tier", "Full")]
    public void Separate_members_are_upgraded_and_rolled_back_under_an_application(string release)
    {
        var old = EarlierRelease.Named(release);
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(old, output.WriteLine));
        cluster.Run("groups", "create", "orders", "--partitions", "2").AssertSuccess();
        UpgradeAndRollBack(old, 1, (_, isOld) =>
        {
            string program = isOld ? old.Command : TestedCommand.Path;
            foreach (var member in cluster.Members.Where(m => m.Program != program))
            {
                Assert.Equal(0, member.Stop(Wait.Seconds));
                member.Program = program;
                member.Start();
                member.Process.WaitUntil(() => member.ReadyLine is not null, $"member {member.Id} is ready");
            }
            return [$"ConnectionStrings:quorate={cluster.Servers}"];
        });
    }

    /// <param name="prepare">Prepares the next start of an instance while the present one runs, and returns its settings.</param>
    private void UpgradeAndRollBack(EarlierRelease old, int count, Func<int, bool, string[]> prepare)
    {
        string oldFolder = Path.GetDirectoryName(old.Command)!;
        ChildProcess[] running = [.. Enumerable.Range(0, count).Select(index => Start(oldFolder, prepare(index, true)))];
        Array.ForEach(running, WaitForSales);
        foreach (bool isOld in (bool[])[false, true])
            for (int index = 0; index < count; index++)
            {
                string[] settings = prepare(index, isOld);
                running[index].CloseInput();
                Assert.Equal(0, running[index].WaitForExitCode());
                running[index] = Start(isOld ? oldFolder : CurrentFolder, settings);
                WaitForSales(running[index]);
                Assert.Equal(isOld, running[index].Output.Contains($"release {old.Name}"));
            }

        long[][] sold = [.. Lines("sold").OrderBy(static line => line[0])];
        Assert.All(sold.SkipLast(count).Index(), static sale => Assert.Equal([sale.Index + 1, sale.Index + 1], sale.Item[1..]));
        Wait.Until(() => !sold.Select(static s => s[1]).Except(Lines("receipt").Select(static r => r[0])).Any(), "every job has run");
    }

    private static void WaitForSales(ChildProcess shop) => shop.WaitUntil(() => shop.Output.Split("sold ").Length > 3, "the shop sells");

    private IEnumerable<long[]> Lines(string word) =>
        _shops
            .SelectMany(static shop => shop.Output.Split('\n').SkipLast(1))
            .Select(static line => line.Split(' '))
            .Where(words => words[0] == word)
            .Select(static words => Array.ConvertAll(words[1..], long.Parse));

    private ChildProcess Start(string folder, string[] settings)
    {
        string[] command = ["dotnet", Path.Join(CurrentFolder, "Quorate.Shop.dll"), folder, "Checkout", .. settings];
        _shops.Add(ChildProcess.Start(command, OldProcesses.Options with { KeepInputOpen = true }));
        return _shops[^1];
    }
}
