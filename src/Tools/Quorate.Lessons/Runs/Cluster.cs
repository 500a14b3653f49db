namespace Quorate.Lessons.Runs;

/// <summary>Holds the participants of a run with their shared clock and network, and runs their steps.</summary>
internal sealed class Cluster
{
    /// <summary>The clock starts above 0, which several cores use for "never".</summary>
    private const long StartMicros = 1_000_000;

    private readonly Queue<(Participant Participant, Action Step)> _deferred = [];
    private int _inputs;

    public Cluster() => Network = new Network(this);

    public List<Participant> Participants { get; } = [];

    /// <summary>Gets the participants that <see cref="StartTogether"/> is starting.</summary>
    public Participant[] Starting { get; private set; } = [];

    public Network Network { get; }
    public long Micros { get; private set; } = StartMicros;
    public long ElapsedMillis => (Micros - StartMicros) / Instant.MicrosPerMilli;
    public Instant Now => new(Micros, Micros / Instant.MicrosPerMilli);

    /// <summary>Gets or sets the number of the current step, which is that of its frame.</summary>
    public int StepNumber { get; set; }

    /// <summary>Gets the events of the current step.</summary>
    public StepEvents Events { get; } = new();

    public List<Violation> Violations { get; } = [];

    /// <summary>Gets or sets the callback for each step or crash of a participant.</summary>
    public Action<Participant>? Stepped { get; set; }

    public Participant Find(string name) => Participants.Find(p => p.Name == name) ?? throw new ScriptException("member", name);

    /// <summary>Finds the participants of a list such as <c>n1,n2</c>, or all for <c>*</c>.</summary>
    public Participant[] FindAll(string names) => names == "*" ? [.. Participants] : [.. names.Split(',').Select(Find)];

    public void AdvanceTo(long micros) => Micros = Math.Max(Micros, micros);

    public void Report(string key, Tone tone, params object[] arguments) =>
        Events.Add(new StepEvent(key, tone, [.. arguments.Select(static argument => $"{argument}")]));

    /// <summary>Runs code that checks invariants, and records a violation, so that the run can continue to the visible harm.</summary>
    public void Check(Action check)
    {
        try
        {
            check();
        }
        catch (InvariantException violated)
        {
            Violate(violated.Name, violated.Message);
        }
    }

    public void Violate(string name, string detail)
    {
        if (!Violations.Exists(v => v.Name == name))
            Violations.Add(new Violation(name, detail, StepNumber));
    }

    /// <summary>Queues a step that runs within the current frame, after the current step.</summary>
    public void Defer(Participant participant, Action step) => _deferred.Enqueue((participant, step));

    /// <summary>Runs a participant's step, and then all deferred steps and all writes that are not held.</summary>
    public void Step(Participant participant, Action step)
    {
        RunOne(participant, step);
        Drain();
    }

    /// <summary>Starts participants at the same moment, so that each receives the first messages of the others.</summary>
    public void StartTogether(Participant[] participants)
    {
        Starting = participants;
        foreach (var participant in participants)
            RunOne(participant, participant.Start);
        Starting = [];
        Drain();
    }

    private void Drain()
    {
        while (true)
        {
            if (Participants.Find(static p => p.IsUp && p.PendingWrites > 0 && !p.HoldsWrites) is { } writer)
                RunOne(writer, writer.Sync);
            else if (!_deferred.TryDequeue(out var next))
                return;
            else if (next.Participant.IsUp)
                RunOne(next.Participant, next.Step);
        }
    }

    public void Crash(Participant participant)
    {
        participant.Crash();
        participant.HoldsWrites = false;
        Network.LoseUndeliverable();
        Stepped?.Invoke(participant);
    }

    private void RunOne(Participant participant, Action step)
    {
        if (++_inputs > RunLimits.MaxInputs)
            throw new ScriptException("inputs");
        try
        {
            step();
            Stepped?.Invoke(participant);
        }
        catch (InvariantException violated)
        {
            Violate(violated.Name, violated.Message);
            Halt(participant);
        }
        catch (Exception failure) when (Violations.Count > 0 && failure is not ScriptException)
        {
            Violate(failure.GetType().Name, failure.Message); // no code is prepared for the states that follow a violation
            Halt(participant);
        }
        Events.AddRules(participant, PlantedBugs.TakeReachedRules());
    }

    /// <summary>Stops a participant whose core has failed an assertion, as a member stops its replica.</summary>
    private void Halt(Participant participant)
    {
        Crash(participant);
        Report("halted", Tone.Error, participant.Name);
    }
}
