using System.Globalization;
using Quorate.Commands;

namespace Quorate.Cli.Data;

/// <summary>Finds and signals a process and its descendants.</summary>
internal static class ProcessTree
{
    /// <summary>
    /// Signals the whole tree, because a shell that exits leaves its children running. Descendants are found on Linux only.
    /// </summary>
    public static void SendSignal(int process, int signal)
    {
        foreach (int one in Of(process))
            Signals.Send(one, signal);
    }

    /// <summary>Returns the process, followed by its descendants.</summary>
    public static IReadOnlyList<int> Of(int process)
    {
        var tree = new List<int> { process };
        if (!Directory.Exists("/proc/self"))
            return tree;
        var parents = Directory
            .EnumerateDirectories("/proc")
            .Select(path => Path.GetFileName(path))
            .Where(name => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            .Select(name => int.Parse(name, CultureInfo.InvariantCulture))
            .ToLookup(ParentOf);
        for (int i = 0; i < tree.Count; i++)
            tree.AddRange(parents[tree[i]]);
        return tree;
    }

    /// <summary>Returns the ID of the parent, or 0 if the process has exited.</summary>
    private static int ParentOf(int process)
    {
        try
        {
            // The format is PID (NAME) STATE PARENT ..., and the name may contain parentheses and spaces.
            string stat = File.ReadAllText($"/proc/{process}/stat");
            return int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[1], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
