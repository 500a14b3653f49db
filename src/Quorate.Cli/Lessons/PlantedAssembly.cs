using System.Runtime.Loader;
using Quorate.Lessons.Adapters;

namespace Quorate.Cli.Lessons;

/// <summary>Loads the lessons' build with planted bugs into a load context of its own (docs/internals/design/lessons.md §4).</summary>
internal static class PlantedAssembly
{
    public const string FileName = "Quorate.Lessons.Planted.dll";

    /// <summary>Calls that build's <see cref="CoreProtocols.CreateReplayer"/>. If the file is missing, it warns and returns null.</summary>
    public static Func<string, int, string>? Load()
    {
        string path = Path.Join(AppContext.BaseDirectory, FileName);
        if (!File.Exists(path))
        {
            Console.Error.WriteLine($"quorate: {path} is missing, so the lessons cannot switch on planted bugs or explain refusals");
            return null;
        }
        return new AssemblyLoadContext("planted bugs")
            .LoadFromAssemblyPath(path)
            .GetType(typeof(CoreProtocols).FullName!, throwOnError: true)!
            .GetMethod(nameof(CoreProtocols.CreateReplayer))!
            .CreateDelegate<Func<Func<string, int, string>>>()();
    }
}
