using System.Globalization;
using System.Text;
using Quorate.Simulation.Shrink;

namespace Quorate.Simulation.Scenarios;

/// <summary>
/// Runs a scenario file and returns its transcript. Commands are unindented, their output is indented below them and replaces the previous
/// output, and <c>#</c> starts a comment; this folder's README defines the language. The same text always gives the same transcript. A
/// failed expectation, a violation or an unknown command ends the run, and the rest of the script is copied unchanged.
/// </summary>
internal static class Scenario
{
    /// <summary>Returns the script with its transcript, and the reason why the run failed, or null.</summary>
    public static (string Text, string? Broken) Run(string script, Action<string>? trace = null)
    {
        if (SeededScenario.Is(script))
            return RunSeeded(script, trace);
        var world = new ScriptedWorld(trace);
        var text = new StringBuilder();
        string? broken = null;
        foreach (string line in script.Split('\n'))
        {
            if (line.StartsWith(' '))
                continue; // output of the previous run
            string command = line.TrimEnd();
            text.Append(command).Append('\n');
            if (broken is not null || command.Length == 0 || command[0] == '#')
                continue;
            trace?.Invoke("> " + command);
            broken = Do(world, command);
            Print(world.Said, text);
            world.Said.Clear();
            if (broken is not null)
                text.Append("  BROKEN: ").Append(broken.ReplaceLineEndings("\n  ")).Append('\n');
        }
        if (broken is null && !world.Judged)
            broken = "the file expects nothing";
        return (text.ToString().TrimEnd('\n') + "\n", broken);
    }

    // A seeded scenario prints only its violation, because the events that lead there change with every change of the code.
    private static (string Text, string? Broken) RunSeeded(string script, Action<string>? trace)
    {
        string? broken;
        try
        {
            broken = SeededScenario.Read(script).Run(trace, out _);
        }
        catch (ScenarioException e)
        {
            broken = e.Message;
        }
        var text = new StringBuilder();
        foreach (string line in script.Split('\n'))
            if (!line.StartsWith(' '))
                text.Append(line.TrimEnd()).Append('\n');
        if (broken is null)
            return (text.ToString().TrimEnd('\n') + "\n", null);
        return (text.ToString().TrimEnd('\n') + "\n  BROKEN: " + broken.ReplaceLineEndings("\n  ") + "\n", broken);
    }

    /// <summary>Prints a command's output. A long run of lines with the same first two words, ignoring digits, is abbreviated.</summary>
    private static void Print(List<string> said, StringBuilder text)
    {
        for (int i = 0; i < said.Count; )
        {
            int end = i + 1;
            while (end < said.Count && Begin(said[end]) == Begin(said[i]))
                end++;
            int shown = end - i > 5 ? 2 : end - i;
            for (int k = i; k < i + shown; k++)
                text.Append("  ").Append(said[k]).Append('\n');
            if (shown < end - i)
                text.Append(CultureInfo.InvariantCulture, $"  ({end - i - 3} more)\n  {said[end - 1]}\n");
            i = end;
        }

        static string Begin(string line) => string.Concat(string.Join(' ', line.Split(' ').Take(2)).Where(c => !char.IsAsciiDigit(c)));
    }

    private static string? Do(ScriptedWorld world, string command)
    {
        try
        {
            world.Do(command);
            return null;
        }
        catch (Exception e) when (e is ScenarioException or BreachException or InvariantException)
        {
            return e.Message;
        }
#pragma warning disable CA1031 // Any exception from the code under test is the run's outcome, because it would have stopped a member.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return string.Create(CultureInfo.InvariantCulture, $"NothingThrows: {e}");
        }
    }
}
