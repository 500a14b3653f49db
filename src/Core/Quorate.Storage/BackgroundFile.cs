namespace Quorate.Storage;

/// <summary>
/// A small file that is read at startup, and replaced as a whole in the background. A member can run without it, so a damaged file is
/// ignored and a failed write is retried. It consists of a CRC-32C, a magic number and the content.
/// </summary>
internal abstract class BackgroundFile(IDisk disk, string folder, string path, ulong magic, IEventLog eventLog)
{
    private const long RetryMicros = 1_000_000;

    private DiskWork? _saving;
    private bool _isUnsaved;
    private long _retryAt;

    public bool IsSaving => _saving is not null;

    /// <summary>Gets what a member lacks if it cannot read the file, as a sentence, or null if that needs no warning.</summary>
    private protected abstract string? Consequence { get; }

    /// <summary>Gets the log level of a failed write.</summary>
    private protected virtual Severity FailureLevel => Severity.Warning;

    /// <summary>Reads the file with blocking calls, so it is for start-up only.</summary>
    public void Load()
    {
        if (!disk.Exists(path))
            return;
        string problem = "it is damaged";
        try
        {
            using var file = disk.Open(path, create: false);
            byte[] bytes = new byte[file.Length];
            if (Decode(bytes.AsSpan(0, file.Read(0, bytes))))
                return;
        }
        catch (DiskException failure)
        {
            problem = failure.Message;
        }
        if (Consequence is not null)
            eventLog.Log(LogEvent.Damage, Severity.Warning, $"{path} cannot be read: {problem}. {Consequence}");
    }

    /// <summary>Makes the next poll write the file.</summary>
    internal void OnChanged() => _isUnsaved = true;

    internal void Poll(Instant now)
    {
        if (now.Micros >= _retryAt)
            SubmitIfIdle();
    }

    /// <summary>Returns false if the finished work is not this file's.</summary>
    internal bool Complete(DiskWork work, Instant now)
    {
        if (work != _saving)
            return false;
        _saving = null;
        if (work.Failure is not { } failure)
        {
            SubmitIfIdle(); // at once, or a store that is closing would not wait for it
            return true;
        }
        _isUnsaved = true;
        _retryAt = now.Micros + RetryMicros;
        eventLog.Log(LogEvent.DiskFailed, FailureLevel, $"{path} could not be written: {failure.Message}; retrying");
        return true;
    }

    /// <summary>Starts to write the changes, unless there are none or a write is in progress.</summary>
    internal void SubmitIfIdle()
    {
        if (!_isUnsaved || _saving is not null)
            return;
        var w = new ByteWriter(256);
        w.UInt32(0);
        w.UInt64(magic);
        Write(w);
        w.PatchUInt32(0, Crc32C.Of(w.Written[sizeof(uint)..]));
        _saving = CreateWrite(path, w.Written.ToArray());
        _isUnsaved = false;
        disk.Submit(DiskQueue.Reads, _saving);
    }

    private protected virtual DiskWork CreateWrite(string file, byte[] bytes) => new ReplaceFileWork(folder, file, bytes);

    private protected abstract void Write(ByteWriter w);

    /// <summary>Reads the content, whose checksum is correct. Returns false if it is malformed.</summary>
    private protected abstract bool Read(ref ByteReader r);

    private bool Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        uint checksum = r.UInt32();
        return r.UInt64() == magic && checksum == Crc32C.Of(bytes[sizeof(uint)..]) && Read(ref r);
    }
}
