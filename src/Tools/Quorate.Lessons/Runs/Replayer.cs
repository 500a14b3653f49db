using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Lessons.Runs;

/// <summary>The frames of a script.</summary>
/// <param name="Frames">The frames from the requested one on. After an error, they end before the step that failed.</param>
/// <param name="Marks">The number of the last frame before each <c>mark</c>.</param>
internal sealed record ReplayResult(Frame[] Frames, int[] Marks, StepEvent? Error);

/// <summary>Turns scripts into frames, one script at a time. The same script always gives the same frames.</summary>
internal sealed class Replayer(IEnumerable<ProtocolKind> protocols)
{
    /// <summary>The last run that had no error. A script that extends it continues it, which gives the same frames as a replay.</summary>
    private (string Header, Run Run)? _last;

    public static JsonSerializerOptions Json { get; } =
        new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) } };

    public string ReplayToJson(string script, int first) => JsonSerializer.Serialize(Replay(script, first), Json);

    /// <summary>Runs a script, and returns the frames from number <paramref name="first"/> on.</summary>
    public ReplayResult Replay(string script, int first = 0)
    {
        string[] lines = script.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var run = TakeRunThatStarts(lines);
        ScriptRunner? runner = null;
        StepEvent? error = null;
        try
        {
            var header = ScriptHeader.Parse(lines.FirstOrDefault(""), protocols);
            PlantedBugs.Select(header.Bug);
            run ??= Start(header);
            runner = new ScriptRunner(run, header.Bug is not null);
            foreach (string line in lines[run.Frames.Count..])
                runner.RunLine(line);
            _last = (lines[0], run);
        }
        catch (ScriptException failure)
        {
            error = failure.Event;
        }
        finally
        {
            PlantedBugs.Select(null);
        }
        return new ReplayResult([.. run?.Frames.Skip(first) ?? []], [.. runner?.Marks ?? []], error);
    }

    private Run? TakeRunThatStarts(string[] lines)
    {
        var last = _last;
        _last = null;
        return
            last is var (header, run)
            && run.Frames.Skip(1).Select(static f => f.Action).Prepend(header).SequenceEqual(lines.Take(run.Frames.Count))
            ? run
            : null;
    }

    private static Run Start(ScriptHeader header)
    {
        var cluster = new Cluster();
        header.Protocol.AddParticipants(cluster, header);
        return new Run(cluster, header.Down is null ? [] : cluster.FindAll(header.Down));
    }
}
