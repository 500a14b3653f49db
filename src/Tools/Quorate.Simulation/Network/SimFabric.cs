using Quorate.Simulation.Time;

namespace Quorate.Simulation.Network;

/// <summary>The delay in one direction between two machines: a minimum plus a random part below the spread.</summary>
internal readonly record struct Delay(long MinMicros, long SpreadMicros);

/// <summary>
/// The simulated network between all machines. Connections are ordered byte streams, as in TCP: data arrives in pieces, a blocked direction
/// holds it until healed, and a cut loses what is in flight. Only the core simulation loses, duplicates and reorders individual messages.
/// Machines are numbered from 0; machine 6 has the address <c>10.0.0.7</c>.
/// </summary>
internal sealed class SimFabric(Schedule schedule, ulong seed, Trace trace)
{
    private const long ConnectTimeoutMicros = 3_000_000;
    private readonly List<SimNetwork> _machines = [];
    private readonly List<Wire> _wires = [];
    private readonly List<(int From, int To)> _blocked = [];
    private readonly List<(int From, int To, Delay Delay)> _slow = [];
    private readonly List<(int From, int To, bool Resets)> _filters = [];
    private readonly List<Bottleneck> _bottlenecks = [];
    private Prng _prng = new(seed);

    public Schedule Schedule { get; } = schedule;
    public Trace Trace { get; } = trace;

    /// <summary>Returns the timeline lane of a machine, or null if it has none.</summary>
    public Func<int, string?>? NameOf { get; set; }

    /// <summary>The protocol by which the timeline decodes the members' frames.</summary>
    public string Protocol { get; set; } = "raft";

    /// <summary>The delay of a link that is not slow.</summary>
    public Delay Usual { get; set; } = new(40, 60);

    /// <summary>The probability that a send arrives in several pieces.</summary>
    public double Chop { get; set; } = 0.1;

    /// <summary>The TCP window: the maximum bytes in flight or unread in one direction of a connection.</summary>
    public int WindowBytes { get; set; } = 256 * 1024;

    /// <summary>Gets or sets the name server. It returns the address of a machine, or <see langword="null"/> for an unknown name.</summary>
    public Func<string, string?>? Resolve { get; set; }

    public SimNetwork AddMachine(Action wake)
    {
        var machine = new SimNetwork(this, _machines.Count, wake);
        _machines.Add(machine);
        return machine;
    }

    public bool IsBlocked(int from, int to) => _blocked.Contains((from, to));

    /// <summary>Determines whether one machine can dial another, and send to it.</summary>
    public bool IsOpen(int from, int to) => !IsBlocked(from, to) && !_filters.Any(filter => filter.From == from && filter.To == to);

    /// <summary>
    /// Holds back all data from one machine to another. Blocks are counted, so each needs its own <see cref="Unblock"/>, unless <see
    /// cref="Heal"/> removes them all.
    /// </summary>
    public void Block(int from, int to) => _blocked.Add((from, to));

    /// <summary>Drops or resets the connections that one machine opens to another, as a firewall does.</summary>
    public void Filter(int from, int to, bool resets)
    {
        _filters.Add((from, to, resets));
        Cut(from, to);
    }

    public void Slow(int from, int to, Delay delay)
    {
        _slow.RemoveAll(s => s.From == from && s.To == to);
        _slow.Add((from, to, delay));
    }

    /// <summary>Limits the rate at which a machine receives, or sends. All its connections share one queue without a limit.</summary>
    /// <remarks>Only the traffic with the machines numbered below <paramref name="others"/> is limited.</remarks>
    public void Throttle(int machine, bool isInbound, long bytesPerSecond, int others) =>
        _bottlenecks.Add(new(machine, isInbound, bytesPerSecond, others));

    /// <summary>Gets the bytes that have passed all bottlenecks together.</summary>
    public long ThrottledBytes => _bottlenecks.Sum(static link => link.Bytes);

    /// <summary>Queues bytes at the bottlenecks on their way, and returns the time at which they have passed.</summary>
    internal long Transmit(int from, int to, int bytes)
    {
        long at = Schedule.NowMicros;
        foreach (var link in _bottlenecks)
        {
            if (!link.Carries(from, to))
                continue;
            at = link.FreeAt = Math.Max(at, link.FreeAt) + bytes * 1_000_000L / link.BytesPerSecond;
            link.Bytes += bytes;
        }
        return at;
    }

    public void Unblock(int from, int to)
    {
        _blocked.Remove((from, to));
        Resume();
    }

    /// <summary>Removes all blocks and added delays.</summary>
    public void Heal()
    {
        _blocked.Clear();
        _filters.Clear();
        _slow.Clear();
        _bottlenecks.Clear();
        Resume();
    }

    /// <summary>Resets all connections between two machines and loses their data in flight. Returns false if there was none.</summary>
    public bool Cut(int a, int b)
    {
        bool any = false;
        foreach (var wire in _wires.ToArray())
            if (wire.Joins(a, b))
            {
                wire.Break(CloseReason.Reset);
                any = true;
            }
        Sweep();
        return any;
    }

    internal long DelayOf(int from, int to)
    {
        var d = Usual;
        foreach (var s in _slow)
            if (s.From == from && s.To == to)
                d = s.Delay;
        return d.MinMicros + _prng.Below(d.SpreadMicros);
    }

    /// <summary>Chooses how many of the bytes arrive together.</summary>
    internal int Piece(int from, int to, int bytes)
    {
        foreach (var link in _bottlenecks)
            if (link.Carries(from, to))
                bytes = (int)Math.Min(bytes, link.BytesPerSecond / 100);
        return bytes > 1 && _prng.Chance(Chop) ? 1 + (int)_prng.Below(bytes - 1) : bytes;
    }

    private sealed record Bottleneck(int Machine, bool IsInbound, long BytesPerSecond, int Others)
    {
        public bool Carries(int from, int to) => IsInbound ? to == Machine && from < Others : from == Machine && to < Others;

        public long FreeAt { get; set; }
        public long Bytes { get; set; }
    }

    internal void Connect(SimConnection dialer, string address)
    {
        long began = Schedule.NowMicros;
        address = Resolve?.Invoke(address) ?? address;
        if (!TryParse(address, out int to) || to >= _machines.Count)
        {
            dialer.Home.ClosedLater(dialer, CloseReason.NoHost, 1);
            return;
        }
        SendSyn(dialer, to, address, began);
    }

    // As in TCP, a SYN is retransmitted if the link is blocked or the machine has no power.
    private void SendSyn(SimConnection dialer, int to, string address, long began)
    {
        int from = dialer.Home.Number;
        Schedule.After(DelayOf(from, to), () =>
        {
            if (dialer.Over)
                return;
            var target = _machines[to];
            if (IsBlocked(from, to) || IsBlocked(to, from) || !target.Powered || _filters.Contains((from, to, false)))
            {
                if (Schedule.NowMicros - began >= ConnectTimeoutMicros)
                    dialer.Home.ClosedLater(dialer, new(CloseKind.NoAnswer, "timed out"), 0);
                else
                    Schedule.After(200_000, () => SendSyn(dialer, to, address, began));
                return;
            }
            if (!target.Accepts(address) || _filters.Contains((from, to, true)))
            {
                dialer.Home.ClosedLater(dialer, CloseReason.Refused, DelayOf(to, from));
                return;
            }
            var wire = new Wire(this, dialer, target, address);
            _wires.Add(wire);
            target.Arrived(wire);
            Schedule.After(DelayOf(to, from), () => dialer.Home.Connected(dialer));
        });
    }

    /// <summary>Resumes delivery to a machine that has power again. It answers data for its old connections with a reset.</summary>
    internal void PoweredUp() => Resume();

    /// <summary>Closes the connections of a process that ended. Unless the machine lost power, its kernel resets them.</summary>
    internal void ProcessEnds(SimNetwork machine, bool silent)
    {
        foreach (var wire in _wires.ToArray())
            if (wire.Touches(machine))
                wire.EndDies(machine, silent);
        Sweep();
    }

    private void Sweep() => _wires.RemoveAll(w => w.Over);

    private void Resume()
    {
        foreach (var wire in _wires.ToArray())
            wire.Resume();
        Sweep();
    }

    /// <summary>Returns the address of a machine as HOST:PORT.</summary>
    public static string AddressOf(int machine, int port) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"10.0.0.{machine + 1}:{port}");

    private static bool TryParse(string address, out int machine)
    {
        machine = -1;
        int colon = address.IndexOf(':', StringComparison.Ordinal);
        const string net = "10.0.0.";
        if (colon < 0 || !address.StartsWith(net, StringComparison.Ordinal))
            return false;
        if (!int.TryParse(address.AsSpan(net.Length, colon - net.Length), System.Globalization.CultureInfo.InvariantCulture, out int last))
            return false;
        machine = last - 1;
        return machine >= 0;
    }
}
