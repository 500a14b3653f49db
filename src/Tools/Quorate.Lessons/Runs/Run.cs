namespace Quorate.Lessons.Runs;

/// <summary>Applies actions to a cluster. Each action produces exactly one frame (docs/internals/design/lessons.md §2).</summary>
internal sealed class Run
{
    /// <summary>A timer that produces nothing visible is fired again at most this often.</summary>
    private const int MaxSilentWakes = 40;

    private readonly FrameRecorder _recorder;
    private int _delivered;

    /// <summary>Starts all participants except the specified ones.</summary>
    public Run(Cluster cluster, Participant[] down)
    {
        Cluster = cluster;
        _recorder = new FrameRecorder(cluster);
        cluster.StartTogether([.. cluster.Participants.Where(p => !down.Contains(p))]);
        Record("");
    }

    public Cluster Cluster { get; }
    public List<Frame> Frames { get; } = [];

    private Network Network => Cluster.Network;

    public void Apply(string action)
    {
        if (Frames.Count > RunLimits.MaxSteps)
            throw new ScriptException("steps", RunLimits.MaxSteps);
        var words = new Words(action);
        string verb = words.Next();
        if (!TryOnMessages(verb, words) && !TryOnCluster(verb, words))
            ApplyToParticipant(verb, words);
        words.End();
        if (Network.InFlight.Count > RunLimits.MaxInFlight)
            throw new ScriptException("inFlight", RunLimits.MaxInFlight);
        Record(action);
    }

    private void Record(string action)
    {
        Frames.Add(_recorder.Record(action, _delivered));
        _delivered = 0;
        Cluster.StepNumber = Frames.Count;
        Cluster.Events.Clear();
        Network.ClearStep();
    }

    private bool TryOnMessages(string verb, Words words)
    {
        if (verb is not ("deliver" or "duplicate" or "drop" or "delay"))
            return false;
        Packet[] packets = [.. words.Next().Split(',').Distinct().Select(Network.Find)];
        switch (verb, packets)
        {
            case ("deliver", [var packet]) when !Network.Reaches(packet.From, packet.To):
                Network.Lose(packet);
                break;
            case ("deliver", [var packet]):
                Network.Remove(packet);
                _delivered = packet.Id;
                Cluster.Step(packet.To, packet.Deliver);
                break;
            case ("duplicate", [var packet]):
                Network.Send(packet.From, packet.To, packet.View.Content, packet.Deliver);
                break;
            case ("drop", _):
                Array.ForEach(packets, Network.Lose);
                break;
            case ("delay", _):
                Network.Delayed.UnionWith(packets.Select(static p => p.Id));
                break;
            default:
                throw words.Malformed();
        }
        return true;
    }

    private bool TryOnCluster(string verb, Words words)
    {
        switch (verb)
        {
            case "wait":
                Wait(words.Number(1, RunLimits.MaxWaitMillis) * Instant.MicrosPerMilli);
                return true;
            case "split":
                Network.Split(Cluster.FindAll(words.Next()));
                return true;
            case "cut":
                Network.Cut(Cluster.Find(words.Next()), Cluster.Find(words.Next()));
                return true;
            case "heal":
                Network.Heal();
                return true;
            default:
                return false;
        }
    }

    private void ApplyToParticipant(string verb, Words words)
    {
        var participant = Cluster.Find(words.Next());
        if (participant.IsUp == (verb == "start"))
            throw new ScriptException(participant.IsUp ? "up" : "down", participant.Name);
        switch (verb)
        {
            case "start":
                Cluster.Step(participant, participant.Start);
                break;
            case "crash" when participant.CanCrash:
                Cluster.Crash(participant);
                break;
            case "timeout":
                FireTimer(participant);
                break;
            case "propose" when participant.CanPropose:
                string value = words.Value();
                Cluster.Step(participant, () => participant.Propose(value));
                break;
            case "hold" or "sync" when participant.HasDisk:
                Cluster.Step(participant, () => participant.HoldsWrites = verb == "hold");
                break;
            default:
                Cluster.Step(participant, () => RunOwnAction(participant, verb, words));
                break;
        }
    }

    private static void RunOwnAction(Participant participant, string verb, Words words)
    {
        if (!participant.TryRun(verb, words))
            throw words.Malformed();
    }

    /// <summary>Advances the clock to a participant's next timer with a visible effect. Other timers become overdue, and do not fire.</summary>
    private void FireTimer(Participant participant)
    {
        if (participant.NextWake == Instant.Never)
            throw new ScriptException("noTimer", participant.Name);
        ulong before = _recorder.StateFingerprint();
        for (int i = 0; i < MaxSilentWakes && participant.IsUp && participant.NextWake != Instant.Never; i++)
        {
            Wake(participant);
            if (Network.Sent.Count > 0 || _recorder.StateFingerprint() != before)
                return;
        }
    }

    /// <summary>Fires all timers in order, until one has a visible effect or the time has passed.</summary>
    private void Wait(long micros)
    {
        long until = Cluster.Micros + micros;
        ulong before = _recorder.StateFingerprint();
        Network.IsWaiting = true;
        while (true)
        {
            if (Cluster.Participants.Where(static p => p.IsUp).MinBy(static p => p.NextWake) is not { } next || next.NextWake > until)
            {
                Cluster.AdvanceTo(until);
                break;
            }
            bool isShown = next.Timer.Deadline != Instant.Never;
            Wake(next);
            if (Network.HasNews || _recorder.StateFingerprint() != before)
            {
                Cluster.Events.Woken = isShown ? next : null;
                break;
            }
            Network.ClearStep();
            Cluster.Events.Clear();
        }
        Network.IsWaiting = false;
    }

    private void Wake(Participant participant)
    {
        Cluster.AdvanceTo(Math.Max(participant.NextWake, Cluster.Micros + 1));
        Cluster.Step(participant, participant.Wake);
    }
}
