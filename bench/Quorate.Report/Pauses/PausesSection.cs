namespace Quorate.Report.Pauses;

/// <summary>Measures the longest pause that one expensive request or one mass event causes.</summary>
internal static class PausesSection
{
    public const string Name = "pauses",
        Title = "Pauses";

    public static async Task MeasureAsync(Run run)
    {
        Scenario[] scenarios = [.. Scenario.All(run.IsSmoke).Where(scenario => run.Scenarios?.Contains(scenario.Name) ?? true)];
        var page = new PausesPage(run);
        await using var quorate = new TrialRunner(run, PauseSystem.QuorateName);
        var ours = new Dictionary<Scenario, TrialResult>();
        page.BeginTurns();
        foreach (var scenario in scenarios)
            page.Turn(scenario, ours[scenario] = await quorate.RunAsync(scenario));

        var theirs = await MeasurePeersAsync(run, scenarios);
        page.BeginPauses();
        foreach (var scenario in scenarios)
            page.Pause(scenario, ours[scenario], theirs.GetValueOrDefault(scenario));

        foreach (var scenario in scenarios)
            if (scenario.Smaller is { } smaller)
                page.Growth(
                    scenario,
                    await quorate.RunAsync(smaller, hasProbes: false),
                    await quorate.RunAsync(scenario, hasProbes: false)
                );
        page.Failures();
        if (page.HasQuorateFailed)
            throw new IOException("a scenario did not have its expected outcome on Quorate");
    }

    private static async Task<Dictionary<Scenario, TrialResult>> MeasurePeersAsync(Run run, Scenario[] scenarios)
    {
        var results = new Dictionary<Scenario, TrialResult>();
        string[] installed = run.HasPeers ? [.. ReplicatedSystem.All.Select(static system => system.Name)] : [];
        foreach (string peer in installed)
        {
            await using var runner = new TrialRunner(run, peer);
            foreach (var scenario in scenarios.Where(scenario => scenario.Peer == peer))
                results[scenario] = await runner.RunAsync(scenario);
        }
        return results;
    }
}
