using System.Diagnostics;
using System.Globalization;
using Quorate.Wire;

namespace Quorate.Lab.Chaos.Deployments;

/// <summary>
/// Implements <c>quorate chaos --deploy</c>: it replaces, scales and kills identical instances under load (docs/internals/simulator.md).
/// </summary>
internal sealed class DeploymentRun(InstanceFleet fleet, CancellationToken cancelled)
{
    private const int Voters = 3;
    private const string Group = "orders";

    private DeploymentWorkload[] _workloads = [];

    /// <summary>Prints one line for each scenario, and throws at the first violation.</summary>
    public void Run(int replacements)
    {
        fleet.Start(Voters);
        using var client = QuorateClient.Create(new QuorateClientOptions { ConnectionString = fleet.ConnectionString });
        _workloads = Wait(PrepareAsync(client));
        try
        {
            int each = (replacements + 2) / 3;
            Scenario($"start first, {each} replacements", () => Repeat(each, StartFirst));
            Scenario($"stop first, {each} replacements", () => Repeat(each, StopFirst));
            Scenario($"all at once, {(each + 2) / Voters * Voters} replacements", () => Repeat((each + 2) / Voters, AllAtOnce));
            Scenario("scale 3, 12, 1, 5", Scale);
            Scenario("kill a voter beside a spare", KillVoter);
            Scenario("start an instance", StartOne);
            Console.WriteLine($"no violation in {_workloads.Sum(static workload => workload.Written)} writes");
        }
        finally
        {
            Task.WhenAll(_workloads.Select(static workload => workload.DisposeAsync().AsTask())).GetAwaiter().GetResult();
        }
    }

    private static T Wait<T>(Task<T> task) => task.GetAwaiter().GetResult();

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.00 's'", CultureInfo.InvariantCulture);

    private static string Repeat(int count, Action step)
    {
        for (int i = 0; i < count; i++)
            step();
        return "";
    }

    /// <summary>Stores 10 MB that every new member must receive.</summary>
    private async Task<DeploymentWorkload[]> PrepareAsync(QuorateClient client)
    {
        await client.Groups.CreateAsync(Group, new QuorateGroupOptions { Partitions = 4 }, cancelled);
        var ballast = client.GetMap<int, byte[]>("ballast");
        for (int key = 0; key < 100; key++)
            await ballast.SetAsync(key, System.Security.Cryptography.RandomNumberGenerator.GetBytes(100_000), cancelled);
        return await Task.WhenAll(new[] { GroupRow.DefaultName, Group }.Select(g => DeploymentWorkload.StartAsync(client, g, cancelled)));
    }

    /// <param name="run">Runs the scenario, and returns its own figures as text.</param>
    private void Scenario(string name, Func<string> run)
    {
        Array.ForEach(_workloads, static workload => workload.TakeLongest());
        string figures = run();
        WaitUntilTolerant();
        Task.WhenAll(_workloads.Select(workload => workload.CheckAsync(cancelled))).GetAwaiter().GetResult();
        if (_workloads.Select(static workload => workload.TakeLongest()).MaxBy(static write => write?.Duration) is { } longest)
            figures =
                $"longest write {Seconds(longest.Duration)} (group {longest.Group}, until {longest.EndedAt:HH:mm:ss.fff} UTC){figures}";
        Console.WriteLine($"{name}: {figures}");
    }

    private void StartFirst()
    {
        fleet.Start(1);
        fleet.Stop(fleet.Running[0]);
    }

    private void StopFirst()
    {
        fleet.Stop(fleet.Running[0]);
        fleet.Start(1);
    }

    private void AllAtOnce()
    {
        var old = fleet.Running;
        fleet.Start(Voters);
        fleet.Stop(old);
    }

    private string Scale()
    {
        fleet.Start(9);
        var survivor = Array.FindLast(fleet.Running, instance => fleet.StatusOf(instance) is { Serving: true })!;
        var shrinking = fleet.Stop([.. fleet.Running.Except([survivor])]);
        fleet.Start(4);
        return $"; 11 departures in {Seconds(shrinking)}";
    }

    private string KillVoter()
    {
        fleet.Kill(Array.Find(fleet.Running, instance => fleet.StatusOf(instance)?.Role is "leader")!);
        var clock = Stopwatch.StartNew();
        WaitUntilTolerant();
        return $"; full fault tolerance after {Seconds(clock.Elapsed)}";
    }

    private string StartOne()
    {
        var clock = Stopwatch.StartNew();
        fleet.Start(1);
        return $"; from process start to ready {Seconds(clock.Elapsed)}";
    }

    private void WaitUntilTolerant() =>
        fleet.WaitUntil(
            () =>
                fleet.StatusOf(fleet.Running[^1]) is { ClusterMayFail: 1, Members: var members }
                && members.Count == fleet.Running.Length
                && members.Count(static m => m.Voter) == Voters,
            "the cluster has only its running members, and tolerates a failure"
        );
}
