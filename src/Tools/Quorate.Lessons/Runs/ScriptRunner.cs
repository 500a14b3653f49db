namespace Quorate.Lessons.Runs;

/// <summary>Runs the lines of a script, and expands its commands into actions (docs/internals/design/lessons.md §2).</summary>
internal sealed class ScriptRunner(Run run, bool hasBug)
{
    /// <summary>The longest time that one step of <c>next</c> waits.</summary>
    private const int NextWaitMillis = 1_000;

    /// <summary>Gets the number of the last frame before each <c>mark</c>.</summary>
    public List<int> Marks { get; } = [];

    private Cluster Cluster => run.Cluster;

    public void RunLine(string line)
    {
        var words = new Words(line);
        string verb = words.Next();
        switch (verb)
        {
            case "with-bug" or "without-bug":
                if (words.Rest() is var command && hasBug == (verb == "with-bug"))
                    RunLine(command.StartsWith("with", StringComparison.Ordinal) ? throw words.Malformed() : command);
                break;
            case "mark":
                Marks.Add(run.Frames.Count - 1);
                break;
            case "next":
                Next();
                break;
            case "settle":
                Settle(Cluster.FindAll(words.AtEnd ? "*" : words.Next()));
                break;
            case "run":
                RunFor(words.Number(1, RunLimits.MaxWaitMillis));
                break;
            case "until":
                for (string condition = words.Rest(); Conditions.FindMismatch(run, condition) is not null; )
                    Next();
                break;
            case "expect":
                if (Conditions.FindMismatch(run, words.Rest()) is { } found)
                    throw new ScriptException("expectation", line, found);
                break;
            case "deliver" or "drop" or "delay" when line.Contains("->", StringComparison.Ordinal):
                ApplyToMatching(verb, MessagePattern.Read(Cluster, words));
                break;
            default:
                run.Apply($"{verb} {words.Rest()}".TrimEnd());
                break;
        }
        words.End();
    }

    /// <summary>Delivers the oldest message that is not delayed, or else lets time pass.</summary>
    private void Next() => run.Apply(Oldest([.. Cluster.Participants]) is { } packet ? $"deliver {packet.Id}" : $"wait {NextWaitMillis}");

    private void Settle(Participant[] among)
    {
        while (Oldest(among) is { } packet)
            run.Apply($"deliver {packet.Id}");
    }

    private void RunFor(int millis)
    {
        long until = Cluster.ElapsedMillis + millis;
        for (Settle([.. Cluster.Participants]); Cluster.ElapsedMillis < until; Settle([.. Cluster.Participants]))
            run.Apply($"wait {until - Cluster.ElapsedMillis}");
    }

    private Packet? Oldest(Participant[] among) =>
        Cluster.Network.InFlight.Find(p => among.Contains(p.From) && among.Contains(p.To) && !Cluster.Network.Delayed.Contains(p.Id));

    /// <summary>Applies an action to the matching messages, of which there may be none: a planted bug changes which ones are sent.</summary>
    private void ApplyToMatching(string verb, MessagePattern pattern)
    {
        int[] ids = [.. Cluster.Network.InFlight.Where(p => pattern.Matches(p.View)).Select(static p => p.Id)];
        if (verb == "deliver")
            Array.ForEach(ids, id => run.Apply($"deliver {id}"));
        else if (ids.Length > 0)
            run.Apply($"{verb} {string.Join(',', ids)}");
    }
}
