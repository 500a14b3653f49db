using Quorate.Simulation.Faults;

namespace Quorate.Simulation;

#pragma warning disable CA1710 // the name reads better without the Exception suffix
/// <summary>Interrupts a disk operation to simulate a crash. Only the simulation may catch it.</summary>
internal sealed class SimCrash() : Exception("the simulated machine stopped here");
#pragma warning restore CA1710

/// <summary>
/// A deterministic, single-threaded disk. Writes are visible immediately. A power failure (<see cref="Crash"/>) loses any subset of the
/// unsynced writes, tears them at any sector, and loses a suffix of the unsynced directory changes; killing the process
/// (<see cref="Kill"/>) loses nothing. Queued work runs at simulated times and may be cut short by a crash. Tests can also inject a full
/// disk, I/O errors, bit flips and stalls.
/// </summary>
internal sealed partial class SimDisk(ulong seed) : IDisk
{
    /// <summary>A directory change that has not been synced.</summary>
    private readonly record struct NameChange(string Directory, string? Removed, string? Added, SimFile? File);

    private readonly SortedDictionary<string, SimFile> _names = new(StringComparer.Ordinal); // the visible names

    // The names that survive a power failure.
    private readonly SortedDictionary<string, SimFile> _durableNames = new(StringComparer.Ordinal);
    private readonly List<NameChange> _unsyncedNames = [];
    private readonly SortedDictionary<string, bool> _directories = new(StringComparer.Ordinal); // the value is whether it is durable
    private readonly SortedSet<string> _locks = new(StringComparer.Ordinal);
    private Prng _random = new(seed),
        _readRandom = new(~seed); // separate, so that reads do not affect other random choices
    private long _generation; // incremented at a crash, which invalidates all handles
    private int _boots = 1;

    /// <summary>Changes at <see cref="Crash"/>, as a machine's boot id does.</summary>
    public string BootId { get; private set; } = "boot-1";

    /// <summary>The paths of all visible files.</summary>
    public IEnumerable<string> Paths => _names.Keys;

    public string[] List(string directory)
    {
        directory = Canonical(directory);
        Step(SimDiskOp.Name, directory);
        return NamesIn(directory, _names.Keys);
    }

    public string[] ListDirectories(string directory)
    {
        directory = Canonical(directory);
        Step(SimDiskOp.Name, directory);
        return NamesIn(directory, _directories.Keys);
    }

    private static string[] NamesIn(string directory, IEnumerable<string> paths) =>
        [.. paths.Where(path => Directory(path) == directory).Select(path => Path.GetFileName(path))];

    public void CreateDirectory(string directory)
    {
        directory = Canonical(directory);
        Step(SimDiskOp.Name, directory);
        for (string d = directory; d.Length > 0 && !_directories.ContainsKey(d); d = Directory(d))
            _directories.Add(d, Directory(d) is "/" or "");
    }

    public bool Exists(string path) => _names.ContainsKey(Canonical(path));

    public IDiskFile Open(string path, bool create)
    {
        path = Canonical(path);
        Step(create && !_names.ContainsKey(path) ? SimDiskOp.Name | SimDiskOp.Change : SimDiskOp.Name, path);
        if (!_names.TryGetValue(path, out var file))
        {
            if (!create)
                throw new DiskException(DiskFailure.NotFound, $"{path}: no such file");
            file = new SimFile();
            Change(new NameChange(Directory(path), null, path, file));
        }
        return new Handle(this, path, file);
    }

    public void Rename(string from, string to)
    {
        from = Canonical(from);
        to = Canonical(to);
        Step(SimDiskOp.Name | SimDiskOp.Change, from);
        if (!_names.TryGetValue(from, out var file))
            throw new DiskException(DiskFailure.NotFound, $"{from}: no such file");
        Change(new NameChange(Directory(to), from, to, file));
    }

    public void Delete(string path)
    {
        path = Canonical(path);
        Step(SimDiskOp.Name | SimDiskOp.Change, path);
        if (!_names.ContainsKey(path))
            throw new DiskException(DiskFailure.NotFound, $"{path}: no such file");
        Change(new NameChange(Directory(path), path, null, null));
    }

    public void SyncDirectory(string directory)
    {
        directory = Canonical(directory);
        Step(SimDiskOp.Sync, directory);
        var rest = new List<NameChange>();
        foreach (var change in _unsyncedNames)
        {
            if (change.Directory == directory)
                Apply(_durableNames, change);
            else
                rest.Add(change);
        }
        _unsyncedNames.Clear();
        _unsyncedNames.AddRange(rest);
        foreach (string child in _directories.Keys.ToArray())
            if (Directory(child) == directory)
                _directories[child] = true;
    }

    public IDisposable Lock(string directory)
    {
        directory = Canonical(directory);
        if (!_locks.Add(directory))
            throw new DiskException(DiskFailure.Locked, $"{directory} is in use by another process");
        return new HeldLock(this, directory, _generation);
    }

    /// <summary>Simulates a power failure and reboot. It interrupts queued work and loses unsynced writes and names.</summary>
    public void Crash()
    {
        StopWorks();
        // Visit each file once, in name order. A file without any name is lost.
        var files = new List<SimFile>();
        foreach (
            var file in _names
                .Values.Concat(_durableNames.Values)
                .Concat(_unsyncedNames.Where(c => c.File is not null).Select(c => c.File!))
        )
            if (!files.Contains(file))
                files.Add(file);
        foreach (var file in files)
        {
            var (lost, torn) = file.CutPower(ref _random);
            if (lost)
                Struck?.Invoke(FaultKind.UnsyncedLost);
            if (torn)
                Struck?.Invoke(FaultKind.WriteTorn);
        }
        LoseNames();
        _boots++;
        BootId = FormattableString.Invariant($"boot-{_boots}");
        ResetProcessState();
    }

    /// <summary>Simulates killing the process. It interrupts queued work, but all writes stay in the page cache.</summary>
    public void Kill()
    {
        StopWorks();
        ResetProcessState();
    }

    private void ResetProcessState()
    {
        _generation++;
        _locks.Clear();
        _budget = long.MaxValue;
        _stopped = false;
        _trapOps = SimDiskOp.None;
    }

    private void LoseNames()
    {
        var cut = new SortedSet<string>(StringComparer.Ordinal); // directories whose further changes are lost
        foreach (var change in _unsyncedNames)
        {
            if (cut.Contains(change.Directory))
                continue;
            if (_random.Chance(0.5))
                Apply(_durableNames, change);
            else
                cut.Add(change.Directory);
        }
        if (cut.Count > 0)
            Struck?.Invoke(FaultKind.NameLost);
        _unsyncedNames.Clear();
        foreach (string directory in _directories.Keys.ToArray())
        {
            if (!_directories.TryGetValue(directory, out bool durable) || durable)
                continue;
            if (_random.Chance(0.5))
                _directories[directory] = true;
            else
                Forget(directory);
        }
        _names.Clear();
        foreach (var (path, file) in _durableNames)
            _names.Add(path, file);
    }

    private void Forget(string directory)
    {
        foreach (string path in _durableNames.Keys.ToArray())
            if (path.StartsWith(directory + "/", StringComparison.Ordinal))
                _durableNames.Remove(path);
        foreach (string child in _directories.Keys.ToArray())
            if (child == directory || child.StartsWith(directory + "/", StringComparison.Ordinal))
                _directories.Remove(child);
    }

    private void Change(in NameChange change)
    {
        Apply(_names, change);
        _unsyncedNames.Add(change);
    }

    private static void Apply(SortedDictionary<string, SimFile> names, in NameChange change)
    {
        if (change.Removed is not null)
            names.Remove(change.Removed);
        if (change.Added is not null)
            names[change.Added] = change.File!;
    }

    /// <summary>Returns a path with slashes, the form in which this disk stores it on every system.</summary>
    private static string Canonical(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>Returns the canonical path of the parent directory, or an empty string if there is none.</summary>
    public static string Directory(string path) => Canonical(Path.GetDirectoryName(path) ?? "");

    /// <summary>A file lock that a process holds.</summary>
    private sealed class HeldLock(SimDisk disk, string directory, long generation) : IDisposable
    {
        public void Dispose()
        {
            if (disk._generation == generation)
                disk._locks.Remove(directory);
        }
    }

    /// <summary>An open file.</summary>
    private sealed class Handle(SimDisk disk, string path, SimFile file) : IDiskFile
    {
        private readonly long _opened = disk._generation;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> into)
        {
            Check(SimDiskOp.Read);
            CheckReadable(offset, into.Length);
            return file.Read(offset, into, pastCache: false);
        }

        public int ReadPastCache(long offset, Span<byte> into)
        {
            if (offset % Limits.BlockBytes != 0 || into.Length % Limits.BlockBytes != 0)
                throw new ArgumentException("a read that bypasses the cache must cover whole blocks");
            Check(SimDiskOp.Read);
            CheckReadable(offset, into.Length);
            return file.Read(offset, into, pastCache: true);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            Check(SimDiskOp.Write);
            disk.ReserveSpace(path, file, offset + bytes.Length);
            file.Write(offset, bytes, disk.LandingOf(path, offset));
        }

        public void Sync()
        {
            try
            {
                Check(SimDiskOp.Sync);
            }
            catch (DiskException)
            {
                if (file.FailSync(ref disk._random))
                    disk.Struck?.Invoke(FaultKind.StaleAfterFailedSync);
                throw;
            }
            file.Sync();
        }

        public void Allocate(long length)
        {
            Check(SimDiskOp.Write);
            if (length <= file.Length)
                return;
            disk.ReserveSpace(path, file, length);
            file.SetLength(length);
        }

        public void Truncate(long length)
        {
            Check(SimDiskOp.Write);
            if (length != file.Length)
                file.SetLength(length);
        }

        public void Dispose()
        {
            // A simulated handle has no resources to release.
        }

        private void Check(SimDiskOp op)
        {
            if (disk._generation != _opened)
                throw new InvalidOperationException($"{path} was opened before the crash");
            disk.Step(op, path);
        }

        private void CheckReadable(long offset, int bytes)
        {
            foreach (long block in file.Unreadable)
                if (block + Limits.BlockBytes > offset && block < offset + bytes)
                    throw new DiskException(DiskFailure.Broken, $"{path}: read: input/output error at {block}");
        }
    }
}
