using System.Globalization;

namespace Quorate.Runtime.Recorder.Capture;

/// <summary>The exception that is thrown when a replay first deviates from the record.</summary>
#pragma warning disable CA1710 // a deviation is a regular result of a replay
internal sealed class ReplayDifference(string message) : Exception(message);
#pragma warning restore CA1710

/// <summary>Returns the recorded random bytes.</summary>
internal sealed class ReplaySeed(RecordReader record) : IRandomSource
{
    public void Fill(Span<byte> bytes)
    {
        ReplayChecks.Expect(record, RecordEvent.Seed, "a seed");
        var given = record.Sized();
        if (given.Length != bytes.Length)
            throw new ReplayDifference($"{bytes.Length} random bytes were requested, but {given.Length} were recorded");
        given.CopyTo(bytes);
    }
}

/// <summary>Checks that the member's next I/O call matches the next recorded event.</summary>
internal static class ReplayChecks
{
    public static void Expect(RecordReader record, RecordEvent kind, string what)
    {
        var found = record.Take();
        if (found != kind)
            throw new ReplayDifference($"the member requests {what}, but the flight record has {found}");
    }
}

/// <summary>
/// Returns the recorded results of disk calls. A work item runs when the record completes it, and writes are compared by checksum. Large
/// written blocks are kept, because reads of them are recorded only as a checksum.
/// </summary>
internal sealed class ReplayDisk(RecordReader record, Action<string> trace) : IDisk
{
    private readonly List<(long Number, DiskWork Work)> _outstanding = [];
    private long _works;
    private byte[]? _log;
    private int _at;

    public string BootId => "";

    /// <summary>Gets or sets the number of empty polls since the last completion or the start of the turn.</summary>
    public int Misses { get; set; }

    /// <summary>Adds a work item that was in progress when the image was taken.</summary>
    public void Resume(long number, DiskWork work)
    {
        _outstanding.Add((number, work));
        _works = number;
    }

    /// <summary>Sets the number of the last work item before the image.</summary>
    public void CountFrom(long works) => _works = works;

    public string[] List(string directory) => Names(DiskCall.List, directory);

    public string[] ListDirectories(string directory) => Names(DiskCall.ListDirectories, directory);

    public void CreateDirectory(string directory) => Call(DiskCall.CreateDirectory, directory);

    public bool Exists(string path)
    {
        Call(DiskCall.Exists, path);
        return Byte() != 0;
    }

    public IDiskFile Open(string path, bool create)
    {
        Call(DiskCall.Open, path);
        return new ReplayFile(this, path);
    }

    public void Rename(string from, string to) => Call(DiskCall.Rename, from);

    public void Delete(string path) => Call(DiskCall.Delete, path);

    public void SyncDirectory(string directory) => Call(DiskCall.SyncDirectory, directory);

    public IDisposable Lock(string directory) =>
        throw new ReplayDifference("the member locks a directory, which it may do only at startup");

    public void Submit(DiskQueue queue, DiskWork work) => _outstanding.Add((++_works, work));

    public bool TryComplete(out DiskWork work)
    {
        work = null!;
        if (record.Peek() != RecordEvent.Completed || record.PeekVar() != Misses)
        {
            Misses++;
            return false;
        }
        Misses = 0;
        record.Take();
        record.Var();
        long number = record.Var();
        var failure = record.Bool() ? new DiskException((DiskFailure)record.Byte(), record.Text()) : null;
        byte[] log = record.Sized().ToArray();
        int at = _outstanding.FindIndex(o => o.Number == number);
        if (at < 0)
            throw new ReplayDifference($"the flight record completes disk operation {number}, which the member has not submitted");
        work = _outstanding[at].Work;
        _outstanding.RemoveAt(at);
        Run(work, log);
        work.Failure = failure;
        trace($"disk: {work.GetType().Name} {number} is done{(failure is null ? "" : ", it failed: " + failure.Message)}");
        return true;
    }

    private void Run(DiskWork work, byte[] log)
    {
        _log = log;
        _at = 0;
        work.Failure = null;
        work.RunAndCatch(this); // the recorded failure replaces any failure here
        bool whole = _at == log.Length;
        _log = null;
        if (!whole)
            throw new ReplayDifference($"a {work.GetType().Name} made fewer disk calls than were recorded");
    }

    internal void Call(DiskCall call, string? path)
    {
        if (_log is null)
            ReplayChecks.Expect(record, RecordEvent.Disk, $"the disk ({call} {path})");
        var recorded = (DiskCall)Byte();
        string? there = path is null || recorded != call ? null : Text();
        if (recorded != call || there != path)
            throw new ReplayDifference($"the member requests {call} {path}, but the flight record has {recorded} {there}");
        if (Byte() == 0)
            return;
        var failure = (DiskFailure)Byte();
        throw new DiskException(failure, Text());
    }

    internal byte Byte() => Span(1)[0];

    internal ReadOnlySpan<byte> Span(int count)
    {
        if (_log is not { } log)
            return record.Span(count);
        if ((uint)count > (uint)(log.Length - _at))
            throw new ReplayDifference("a disk operation made more calls than were recorded");
        _at += count;
        return log.AsSpan(_at - count, count);
    }

    internal long Var()
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte b = Byte();
            value |= (ulong)(b & 0x7f) << shift;
            if (b < 0x80 || shift > 56)
                return (long)value;
        }
    }

    private string Text() => System.Text.Encoding.UTF8.GetString(Span(BitConverter.ToInt32(Span(4))));

    private string[] Names(DiskCall call, string directory)
    {
        Call(call, directory);
        var names = new string[(int)Var()];
        for (int i = 0; i < names.Length; i++)
            names[i] = Text();
        return names;
    }
}

/// <summary>A file that returns the recorded results.</summary>
internal sealed class ReplayFile(ReplayDisk disk, string path) : IDiskFile
{
    private readonly List<(long Offset, byte[] Bytes)> _given = [];

    public long Length
    {
        get
        {
            disk.Call(DiskCall.Length, null);
            return BitConverter.ToInt64(disk.Span(8));
        }
    }

    public int Read(long offset, Span<byte> into)
    {
        disk.Call(DiskCall.Read, null);
        int count = (int)disk.Var();
        if (count > into.Length)
            throw new ReplayDifference($"{into.Length} bytes of {path} were requested, but {count} were recorded");
        if (disk.Byte() == 0)
        {
            int used = (int)disk.Var();
            disk.Span(used).CopyTo(into);
            into[used..count].Clear();
            return count;
        }
        int at = _given.FindIndex(g => g.Offset == offset && g.Bytes.Length == count);
        if (at < 0)
            throw new ReplayDifference(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{path}: the recorded read at {offset} refers to a write that the replay did not make"
                )
            );
        _given[at].Bytes.CopyTo(into);
        return count;
    }

    public int ReadPastCache(long offset, Span<byte> into) => Read(offset, into);

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        disk.Call(DiskCall.Write, null);
        uint checksum = BitConverter.ToUInt32(disk.Span(4));
        if (checksum != Crc32C.Of(bytes))
            throw new ReplayDifference(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{path}: {bytes.Length} bytes written at {offset} differ from the recorded bytes"
                )
            );
        if (!RecordingFile.Remembers(path, bytes.Length))
            return;
        int length = bytes.Length;
        _given.RemoveAll(g => g.Offset < offset + length && offset < g.Offset + g.Bytes.Length);
        _given.Add((offset, bytes.ToArray()));
    }

    public void Sync() => disk.Call(DiskCall.Sync, null);

    public void Allocate(long length) => disk.Call(DiskCall.Allocate, null);

    public void Truncate(long length) => disk.Call(DiskCall.Truncate, null);

    public void Dispose() => _given.Clear();
}

/// <summary>A handle that holds no resource.</summary>
internal sealed class ReplayHandle : IDisposable
{
    public void Dispose() { }
}
