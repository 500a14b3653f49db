using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Commands;

/// <summary>
/// Writes to a descriptor, and throws <see cref="OutputException"/> for every failure. After an interruption, it does not wait for a reader
/// that has stopped reading.
/// </summary>
/// <param name="name">Names the destination in error messages.</param>
internal class OutputStream(SafeFileHandle file, string name) : Stream
{
    /// <summary>The number of bytes that a writable pipe accepts without blocking.</summary>
    private const int PipeBytes = 4096;

    /// <summary>The number of bytes that an empty pipe accepts at once.</summary>
    private const int BlockBytes = 64 * 1024;
    private const int StallMillis = 250;

    private readonly bool _canBlock = Descriptors.CanBlock(file);
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<OutputException> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ArrayBufferWriter<byte>? _block;
    private bool _isStalled;
    private int _isWatched;

    /// <summary>Gets a task that completes with the first failure.</summary>
    public Task<OutputException> Failure => _failure.Task;

    public bool IsTerminal => Descriptors.IsTerminal(file);
    public override bool CanRead => false;
    public override bool CanSeek => false;
    public override bool CanWrite => true;
    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Makes <see cref="Failure"/> complete as soon as the reader closes the pipe, even if nothing is written.</summary>
    public void WatchReader()
    {
        if (_canBlock && !file.IsInvalid && Interlocked.Exchange(ref _isWatched, 1) == 0)
            new Thread(WaitForReader) { IsBackground = true, Name = "output" }.Start();
    }

    /// <summary>
    /// Runs a command whose output is written in blocks, unless it goes to a terminal. A reader such as <c>grep -q</c> then cannot exit
    /// between two lines of a short output, which would fail the command at random.
    /// </summary>
    public int InBlocks(Func<int> command)
    {
        lock (_gate)
            _block ??= IsTerminal ? null : new();
        try
        {
            return command();
        }
        finally
        {
            EndBlocks();
        }
    }

    /// <summary>Writes what <see cref="InBlocks"/> has held back, and holds back nothing more. Call it before a long wait.</summary>
    public void EndBlocks()
    {
        lock (_gate)
        {
            var last = _block;
            _block = null;
            if (last is not null)
                WriteAll(last.WrittenSpan, BlockBytes);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_gate)
        {
            if (_block is null)
            {
                WriteAll(buffer, PipeBytes);
                return;
            }
            _block.Write(buffer);
            if (_block.WrittenCount < BlockBytes)
                return;
            var full = _block.WrittenSpan;
            _block.ResetWrittenCount(); // first, so that a block that fails is not written again
            WriteAll(full, BlockBytes);
        }
    }

    public override void Flush()
    {
        // The console flushes after each write, so this must not end a block.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private void WriteAll(ReadOnlySpan<byte> bytes, int partBytes)
    {
        try
        {
            while (!bytes.IsEmpty)
                bytes = bytes[WritePart(bytes, partBytes)..];
        }
        catch (IOException failure)
        {
            throw Fail(failure.Message);
        }
    }

    private int WritePart(ReadOnlySpan<byte> bytes, int partBytes)
    {
        if (!_canBlock)
            return Descriptors.Write(file, bytes);
        while (!Descriptors.WaitUntilWritable(file, _isStalled ? 0 : StallMillis))
            if (_isStalled = Interrupt.IsPending)
                throw new OutputException(name, "the command was interrupted");
        _isStalled = false;
        return Descriptors.Write(file, bytes[..Math.Min(bytes.Length, partBytes)]);
    }

    private void WaitForReader()
    {
        if (Descriptors.WaitUntilReaderCloses(file))
            Fail("Broken pipe");
    }

    private OutputException Fail(string reason)
    {
        var failure = new OutputException(name, reason);
        _failure.TrySetResult(failure);
        return failure;
    }
}
