using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage.FileSystem;

/// <summary>
/// An append-only file that bypasses the page cache where possible (O_DIRECT), because caching costs ten times as much as the write and
/// evicts useful pages. Until it is closed, it is padded with zeros to a block boundary. It is not thread-safe, and failures throw
/// <see cref="IOException"/>.
/// </summary>
internal sealed unsafe class AppendedFile : IDisposable
{
    private readonly SafeFileHandle _handle;
    private byte* _block; // the written part of the last, partial block, followed by the pending bytes
    private int _capacity,
        _written,
        _filled;
    private long _offset; // of the unfilled block

    /// <summary>Creates or replaces the file, readable only by its owner.</summary>
    public AppendedFile(string path)
    {
        _handle = File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_handle, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        // If the file system does not support direct I/O, this fails and the writes go through the cache.
        if (OperatingSystem.IsLinux())
            _ = Libc.fcntl(_handle, Libc.F_SETFL, Libc.O_DIRECT);
    }

    /// <summary>Gets the number of bytes that wait for <see cref="Write"/>.</summary>
    public int Waiting => _filled - _written;

    /// <summary>Appends bytes with undefined content, which the caller must fill before the next call.</summary>
    public Span<byte> Take(int length)
    {
        int needed = Blocks(_filled + length);
        if (needed > _capacity)
            Grow(needed);
        _filled += length;
        return new Span<byte>(_block + _filled - length, length);
    }

    /// <summary>Writes the pending bytes. After an exception, the end of the file is undefined.</summary>
    public void Write()
    {
        int end = Blocks(_filled),
            done = _filled / Limits.BlockBytes * Limits.BlockBytes;
        new Span<byte>(_block + _filled, end - _filled).Clear();
        RandomAccess.Write(_handle, new ReadOnlySpan<byte>(_block, end), _offset);
        _filled -= done;
        _written = _filled;
        _offset += done;
        new ReadOnlySpan<byte>(_block + done, _filled).CopyTo(new Span<byte>(_block, _filled));
    }

    /// <summary>Closes the file, and discards pending bytes.</summary>
    public void Dispose()
    {
        if (_block == null)
            return;
        NativeMemory.AlignedFree(_block);
        _block = null;
        using (_handle)
            RandomAccess.SetLength(_handle, _offset + _written);
    }

    private static int Blocks(int bytes) => checked(bytes + Limits.BlockBytes - 1) / Limits.BlockBytes * Limits.BlockBytes;

    private void Grow(int bytes)
    {
        int capacity = Math.Max(bytes, 2 * _capacity);
        var grown = (byte*)NativeMemory.AlignedAlloc((nuint)capacity, Limits.BlockBytes);
        new ReadOnlySpan<byte>(_block, _filled).CopyTo(new Span<byte>(grown, _filled));
        NativeMemory.AlignedFree(_block);
        _block = grown;
        _capacity = capacity;
    }
}
