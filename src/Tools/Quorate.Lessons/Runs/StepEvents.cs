namespace Quorate.Lessons.Runs;

/// <summary>Collects the events of one step. A wait discards most steps, so rules become events only when the step is recorded.</summary>
internal sealed class StepEvents
{
    private readonly List<(Participant Participant, ulong[] Rules)> _reached = [];
    private readonly List<StepEvent> _reported = [];

    /// <summary>Gets or sets the participant whose timer has ended a wait.</summary>
    public Participant? Woken { get; set; }

    public void Add(StepEvent reported) => _reported.Add(reported);

    public void AddRules(Participant participant, ulong[] rules) => _reached.Add((participant, rules));

    /// <summary>Returns each event once, with causes before their effects.</summary>
    public StepEvent[] ToArray()
    {
        StepEvent[] timer = Woken is null ? [] : [new StepEvent("timerFired", Tone.Neutral, Woken.Name)];
        var rules = _reached.SelectMany(static reached =>
            PlantedBugs.RulesIn(reached.Rules).Select(rule => new StepEvent($"rule.{rule}", Tone.Neutral, reached.Participant.Name))
        );
        return [.. timer.Concat(rules).Concat(_reported).DistinctBy(static e => $"{e.Key} {string.Join(' ', e.Arguments)}")];
    }

    public void Clear()
    {
        _reached.Clear();
        _reported.Clear();
        Woken = null;
    }
}
