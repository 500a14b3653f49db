using System.Text.Json;
using Quorate.Cli.Lessons;

namespace Quorate.Lessons.Tests;

/// <summary>Runs scripts in the two builds. A semicolon also separates lines.</summary>
internal static class Builds
{
    private static readonly LessonPlayer s_player = new(
        PlantedAssembly.Load() ?? throw new FileNotFoundException(PlantedAssembly.FileName)
    );

    /// <summary>Runs a script on the assemblies that members use.</summary>
    public static ReplayResult Shipped(string script) => new Replayer(LessonPlayer.Protocols).Replay(script.Replace(';', '\n'));

    /// <summary>Runs a script as the page does.</summary>
    public static ReplayResult AsPage(string script, int first = 0)
    {
        lock (s_player)
        {
            s_player.ReplayJson("raft 2 seed=0"); // otherwise the script could continue the previous run
            s_player.ReplayJson("swim 2 seed=0");
            return JsonSerializer.Deserialize<ReplayResult>(s_player.ReplayJson(script.Replace(';', '\n'), first), Replayer.Json)!;
        }
    }

    public static string? Describe(StepEvent? error) => error is null ? null : $"{error.Key} {string.Join(' ', error.Arguments)}".TrimEnd();

    public static Frame[] AssertSuccess(this ReplayResult result)
    {
        Assert.True(result.Error is null, $"After {result.Frames.Length} frames: {Describe(result.Error)}");
        return result.Frames;
    }
}
