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

    /// <summary>The processes of the whole system at the last call of <see cref="KillNewest"/>.</summary>
    private HashSet<int> _listed = [];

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
        Exited = tree.Count - 1 - running.Length;
        return running;
    }

    protected override void KillNewest()
    {
        if (!adoptsOrphans || !HasProcessTable())
            return;
        // The second pass reads only the processes that have started during the first, so it reaches them at once.
        HashSet<int> parents = [root];
        for (int pass = 0; pass < 2; pass++)
        {
            int[] listed = [.. ListProcesses()];
            foreach (var row in listed.Where(id => !_listed.Contains(id) && !Excluded.Contains(id)).Select(ReadRow).OfType<Row>())
                if (parents.Contains(row.Parent) && Signals.Send(row.Id, Signals.Kill))
                    parents.Add(row.Id);
            _listed = [.. listed];
        }
    }

    private static bool Exists(int process) => Signals.Send(process, 0);

    private static (Func<int, IEnumerable<int>> ChildrenOf, Func<int, bool> IsRunning) ReadProcessTable()
    {
        if (!HasProcessTable())
            return (static _ => [], Exists);
        var rows = ListProcesses().Select(ReadRow).OfType<Row>().ToList();
        var children = rows.ToLookup(static row => row.Parent, static row => row.Id);
        var running = rows.Where(static row => row.IsRunning).Select(static row => row.Id).ToHashSet();
        return (parent => children[parent], running.Contains);
    }

    /// <summary>Determines whether /proc exists and belongs to this PID namespace. That of another would name unrelated processes.</summary>
    private static bool HasProcessTable() =>
        new FileInfo("/proc/self").LinkTarget == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);

    private static IEnumerable<int> ListProcesses()
    {
        foreach (string directory in Directory.EnumerateDirectories("/proc"))
            if (int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out int id))
                yield return id;
    }

    /// <summary>Reads a process's directory in /proc. Returns null if the process is gone.</summary>
    private static Row? ReadRow(int id)
    {
        try
        {
            // The format is PID (NAME) STATE PARENT ..., and the name may contain parentheses and spaces.
            string stat = File.ReadAllText(FormattableString.Invariant($"/proc/{id}/stat"));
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
