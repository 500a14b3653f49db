using System.Collections.Concurrent;
using System.IO.Pipes;

namespace Quorate.Cli.Locking;

/// <summary>
/// The guard's end of the pipe from the lock's holder. Each message is a 64-bit number: a new deadline on the client's clock, which all
/// processes of a machine share, or a negated signal number (command-line.md §4.1).
/// </summary>
internal sealed class GuardPipe(string handle)
{
    /// <summary>The deadline that reports a lost lock.</summary>
    public const long Lost = 0;

    private long _deadline;
    private volatile bool _isClosed;

    /// <summary>Gets the time from which the command must not run.</summary>
    public long Deadline => Volatile.Read(ref _deadline);

    /// <summary>Gets whether the holder has exited.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Gets the signals to forward.</summary>
    public ConcurrentQueue<int> Signals { get; } = [];

    /// <summary>Reads the messages that have been sent so far, and then continues on another thread.</summary>
    public void Start(Action changed)
    {
        var pipe = new AnonymousPipeClientStream(PipeDirection.In, handle);
        byte[] buffer = new byte[4096];
        Read(pipe, buffer);
        new Thread(() =>
        {
            while (!_isClosed)
            {
                Read(pipe, buffer);
                changed();
            }
        })
        {
            IsBackground = true,
            Name = "holder",
        }.Start();
    }

    /// <summary>Reads whole messages, because the holder writes each one atomically.</summary>
    private void Read(Stream pipe, byte[] buffer)
    {
        int count = pipe.Read(buffer);
        for (int at = 0; at < count; at += sizeof(long))
        {
            long message = BitConverter.ToInt64(buffer, at);
            if (message < 0)
                Signals.Enqueue((int)-message);
            else
                Volatile.Write(ref _deadline, message);
        }
        _isClosed = count == 0;
    }
}
