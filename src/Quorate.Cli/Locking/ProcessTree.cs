using System.Globalization;
using System.Runtime.InteropServices;
using Quorate.Commands;

namespace Quorate.Cli.Locking;

/// <summary>Finds the descendants of this process on a Unix system (command-line.md §4.2).</summary>
/// <param name="adoptsOrphans">Whether a descendant whose parent exits becomes a child of this process.</param>
/// <param name="root">The ID of the process whose descendants are found.</param>
internal sealed partial class ProcessTree(int root, bool adoptsOrphans) : Descendants
{
    private HashSet<int> _known = [];

    /// <summary>Gets the processes that are left out, together with their descendants.</summary>
    public HashSet<int> Excluded { get; } = [];

    public override bool NeedsSampling => !adoptsOrphans;

    /// <summary>Returns the tree of this process, which adopts orphans from now on if the system supports that.</summary>
    public static ProcessTree OfThisProcess() => new(Environment.ProcessId, UnixProcesses.TryAdoptOrphans());

    public override void Add(int process) => _known.Add(process);

    public override IReadOnlyList<int> Find()
    {
        var (childrenOf, isRunning) = OperatingSystem.IsMacOS() ? (ListChildren, Exists) : ReadProcessTable();
        // Without adoption, an orphan is found only because an earlier search has seen it.
        List<int> tree = [root, .. _known.Where(isRunning)];
        var seen = tree.Concat(Excluded).ToHashSet();
        for (int i = 0; i < tree.Count; i++)
            tree.AddRange(childrenOf(tree[i]).Where(seen.Add));
        int[] running = [.. tree.Skip(1).Where(isRunning)];
        _known = adoptsOrphans ? [.. _known.Intersect(running)] : [.. running];
        return running;
    }

    private static bool Exists(int process) => Signals.Send(process, 0);

    private static (Func<int, IEnumerable<int>> ChildrenOf, Func<int, bool> IsRunning) ReadProcessTable()
    {
        // The /proc of another PID namespace would name unrelated processes.
        if (new FileInfo("/proc/self").LinkTarget != Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
            return (static _ => [], Exists);
        var rows = Directory.EnumerateDirectories("/proc").Select(ReadRow).OfType<Row>().ToList();
        var children = rows.ToLookup(static row => row.Parent, static row => row.Id);
        var running = rows.Where(static row => row.IsRunning).Select(static row => row.Id).ToHashSet();
        return (parent => children[parent], running.Contains);
    }

    /// <summary>Reads a directory of /proc. Returns null if it describes no process, or the process has exited.</summary>
    private static Row? ReadRow(string directory)
    {
        if (!int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out int id))
            return null;
        try
        {
            // The format is PID (NAME) STATE PARENT ..., and the name may contain parentheses and spaces.
            string stat = File.ReadAllText(directory + "/stat");
            if (stat[(stat.LastIndexOf(')') + 1)..].Split(' ') is not { Length: > 18 } fields)
                return null;
            // A process is shown as a zombie once its main thread has exited, although other threads may still run.
            var (state, parent, threads) = (fields[1], fields[2], fields[18]);
            return new Row(id, int.Parse(parent, CultureInfo.InvariantCulture), state is not ("Z" or "X") || threads is not ("0" or "1"));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static IEnumerable<int> ListChildren(int parent)
    {
        int[] children = new int[4096];
        return proc_listchildpids(parent, children, children.Length * sizeof(int)) > 0 ? children.Where(static id => id > 0) : [];
    }

    private sealed record Row(int Id, int Parent, bool IsRunning);

    [LibraryImport("libproc")]
    private static partial int proc_listchildpids(int parent, [Out] int[] children, int bytes);
}
