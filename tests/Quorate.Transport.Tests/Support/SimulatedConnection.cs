namespace Quorate.Transport.Tests.Support;

/// <summary>One end of a connection in a <see cref="SimulatedNetwork"/>.</summary>
internal sealed class SimulatedConnection(SimulatedNetwork network, SimulatedMember member) : Connection
{
    private const int KernelBytes = 128 * 1024;
    private readonly Queue<(long At, byte[] Bytes)> _inTransit = new();
    private readonly ByteWriter _held = new();
    private SimulatedConnection? _other;
    private bool _dirty,
        _closing;
    private long _lastArrival;
    private int _inFlight;

    public SimulatedMember Member { get; } = member;

    /// <summary>Gets or sets an action that can inspect and change the output just before it is sent.</summary>
    public Action<SimulatedConnection>? BeforeSend { get; set; }
    public bool Open { get; private set; } = true;
    public override bool Reading { get; set; } = true;

    public void Join(SimulatedConnection other)
    {
        _other = other;
        other._other = this;
    }

    public override void Flush()
    {
        if (_dirty || !Open)
            return;
        _dirty = true;
        Member.Dirty(this);
    }

    public override void Again() => throw new NotSupportedException("The mesh never calls Again.");

    public override void Close()
    {
        if (!Open)
            return;
        Owner = null;
        _closing = true;
        Flush();
    }

    public override void Abort()
    {
        if (!Open)
            return;
        Open = false;
        Owner = null;
        Output.Release();
        End(CloseReason.Closed);
    }

    /// <summary>Simulates a network fault, after which both ends see a reset.</summary>
    public void Cut()
    {
        if (!Open)
            return;
        var other = _other;
        network.At(network.Delay(), () => Member.Arrive(() => NotifyClosed(CloseReason.Other("cut"))));
        if (other != null)
            network.At(network.Delay(), () => other.Member.Arrive(() => other.NotifyClosed(CloseReason.Other("cut"))));
    }

    /// <summary>Resets the connection because its process was killed.</summary>
    public void ResetAfterKill()
    {
        if (!Open)
            return;
        Open = false;
        Owner = null;
        End(CloseReason.Reset);
    }

    public void SendNow()
    {
        _dirty = false;
        if (!Open || _other == null)
            return;
        BeforeSend?.Invoke(this);
        int capacity = network.BytesPerMillisecond == 0 ? Output.Length : Math.Min(Output.Length, KernelBytes - _inFlight);
        if (capacity < Math.Min(Output.Length, 16_384))
            capacity = 0; // otherwise small sends would free small amounts of capacity forever
        int sent = 0;
        while (sent < capacity)
        {
            int size = (int)
                Math.Min(capacity - sent, network.Prng.Chance(0.3) ? network.Prng.Between(1, 40) : network.Prng.Between(40, 60_000));
            long at = Math.Max(_lastArrival, network.Now + network.Delay());
            if (network.BytesPerMillisecond > 0)
                at += (size * 1000L + network.BytesPerMillisecond - 1) / network.BytesPerMillisecond;
            _lastArrival = at;
            _inTransit.Enqueue((at, Output.Written.Slice(sent, size).ToArray()));
            _inFlight += size;
            sent += size;
            network.AtTime(at, DeliverDue);
        }
        Output.Consume(sent);
        if (!_closing || Output.Length > 0)
            return;
        Open = false;
        network.AtTime(Math.Max(_lastArrival, network.Now + 1), () => End(CloseReason.Closed));
    }

    /// <summary>Delivers the chunks that are due, in order.</summary>
    public void DeliverDue()
    {
        var other = _other;
        if (other == null || network.IsPartitioned(Member, other.Member))
            return;
        while (_inTransit.TryPeek(out var chunk) && chunk.At <= network.Now)
        {
            _inTransit.Dequeue();
            _inFlight -= chunk.Bytes.Length;
            other.Member.Arrive(() => other.Take(chunk.Bytes));
        }
        if (Output.Length > 0)
            Flush();
    }

    public void NotifyClosed(CloseReason reason)
    {
        if (!Open)
            return;
        Open = false;
        var owner = Owner;
        Owner = null;
        owner?.OnClosed(this, reason);
    }

    private void Take(byte[] bytes)
    {
        if (!Open || Owner == null)
            return;
        _held.Bytes(bytes);
        int consumed = Owner.OnBytes(this, _held.Written);
        if (Open)
            _held.Consume(consumed);
    }

    private void End(CloseReason reason)
    {
        var other = _other;
        if (other == null || network.IsPartitioned(Member, other.Member))
            return; // the FIN or RST is lost
        network.AtTime(Math.Max(_lastArrival, network.Now + network.Delay()) + 1, () =>
            other.Member.Arrive(() => other.NotifyClosed(reason))
        );
    }
}
