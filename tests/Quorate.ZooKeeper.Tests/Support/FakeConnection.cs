namespace Quorate.ZooKeeper.Tests.Support;

/// <summary>The transport's side of a connection. It keeps input until that is consumed, and collects the output.</summary>
internal sealed class FakeConnection : Connection
{
    private static long s_lastAgain;
    private readonly ByteWriter _input = new();
    private bool _isReading = true;

    public FakeConnection(long number, string remote)
    {
        Number = number;
        RemoteAddress = remote;
    }

    public bool Closed { get; private set; }
    public bool Aborted { get; private set; }
    public bool AskedAgain { get; private set; }

    /// <summary>Gets the order in which the real transport would resume this connection.</summary>
    public long AgainOrder { get; private set; }

    public bool Flushed { get; private set; }
    public int Unconsumed => _input.Length;
    public bool IsClosed => Closed || Aborted;

    public override bool Reading
    {
        get => _isReading;
        set
        {
            if (value && !_isReading && _input.Length > 0)
                Again();
            _isReading = value;
        }
    }

    public override void Flush() => Flushed = true;

    public override void Again()
    {
        if (!AskedAgain)
            AgainOrder = Interlocked.Increment(ref s_lastAgain);
        AskedAgain = true;
    }

    public override void Close() => Closed = true;

    public override void Abort() => Aborted = true;

    /// <summary>Adds bytes from the network to the socket's buffer.</summary>
    public void Arrive(ReadOnlySpan<byte> bytes) => _input.Bytes(bytes);

    /// <summary>Passes the buffered input to the owner, as the transport does in each turn.</summary>
    public void Turn()
    {
        if (IsClosed || !(AskedAgain || (Reading && _input.Length > 0)))
            return;
        AskedAgain = false;
        int used = Owner!.OnBytes(this, _input.Written);
        _input.Consume(used);
    }

    /// <summary>Takes at most the specified number of bytes from the output, as a slow link would.</summary>
    public byte[] Read(int most)
    {
        byte[] bytes = Output.Written[..Math.Min(most, Output.Length)].ToArray();
        Output.Consume(bytes.Length);
        return bytes;
    }

    /// <summary>Takes the output, and checks that it was flushed.</summary>
    public byte[] TakeOutput()
    {
        byte[] bytes = Output.Written.ToArray();
        if (bytes.Length > 0)
            Assert.True(Flushed, "bytes were written and never flushed");
        Output.Clear();
        Flushed = false;
        return bytes;
    }
}
