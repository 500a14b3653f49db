using Microsoft.Win32.SafeHandles;

namespace Quorate.Commands;

/// <summary>Reads standard input if the parent has made it nonblocking. The console's stream would fail while no data has arrived.</summary>
internal sealed class WaitingInput(SafeFileHandle file, Stream console) : Stream
{
    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        Descriptors.WaitUntilReadable(file);
        return console.Read(buffer, offset, count);
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
