namespace Quorate.Lessons.Runs;

/// <summary>Reports a line of a script that cannot run. The page has a sentence for each key.</summary>
internal sealed class ScriptException(string key, params object[] arguments) : Exception($"{key}: {string.Join(", ", arguments)}")
{
    public StepEvent Event { get; } = new("error." + key, Tone.Error, [.. arguments.Select(static argument => $"{argument}")]);
}
