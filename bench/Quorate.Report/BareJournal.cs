using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Report;

/// <summary>A circular file that is zeroed in advance, so that a sync writes no metadata. Each batch starts a new block.</summary>
internal sealed partial class BareJournal : IDisposable
{
    private const int Block = 4096,
        Size = 64 << 20;
    private readonly SafeFileHandle _file;
    private int _offset;

    public BareJournal(string path)
    {
        _file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
        byte[] zeros = new byte[Block];
        for (int at = 0; at < Size; at += Block)
            RandomAccess.Write(_file, zeros, at);
        RandomAccess.FlushToDisk(_file);
    }

    /// <summary>Writes a batch and syncs it.</summary>
    public void Append(ReadOnlySpan<byte> batch)
    {
        if (_offset + batch.Length > Size)
            _offset = 0;
        RandomAccess.Write(_file, batch, _offset);
        _offset += (batch.Length + Block - 1) / Block * Block;
        if (Sync(_file) != 0)
            throw new IOException("fdatasync failed: " + Marshal.GetLastPInvokeErrorMessage());
    }

    public void Dispose() => _file.Dispose();

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int Sync(SafeFileHandle file);
}
