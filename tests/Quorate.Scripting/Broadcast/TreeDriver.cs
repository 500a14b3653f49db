using System.Text;
using Quorate.Protocols;
using Quorate.Protocols.Broadcast;

namespace Quorate.Scripting;

/// <summary>Drives one member of a broadcast tree. The caller plays the other members.</summary>
internal sealed class TreeDriver
{
    public static readonly ReplicaId Me = new(1),
        A = new(2),
        B = new(3),
        C = new(4),
        D = new(5);

    private readonly TreeOutbox _out = new();
    private long _now = 1_000_000;

    public TreeDriver(TreeOptions? options = null, params ReplicaId[] linked)
    {
        Core = new TreeCore(options ?? new TreeOptions());
        Core.Start(Now, Me, 7, _out);
        foreach (var peer in linked)
            Step((core, now, step) => core.Up(now, peer, step));
        Clear();
    }

    public TreeCore Core { get; }
    public List<TreeSend> Sent { get; } = [];
    public List<TreeDelivery> Delivered { get; } = [];
    private Instant Now => new(_now, 0);

    /// <summary>The numbers of the messages that the last step delivered, such as "1 2 5".</summary>
    public string Numbers => string.Join(' ', Delivered.Select(static d => d.Missed > 0 ? $"(-{d.Missed}) {d.Number}" : $"{d.Number}"));

    /// <summary>Returns the recipients of this kind of message in the last step, in order.</summary>
    public string To<T>()
        where T : TreeMessage => string.Join(' ', Sent.Where(static s => s.Message is T).Select(static s => s.To));

    public static TreeReach Reaching(params ReplicaId[] members) =>
        new((uint)members.Length + 1, members.Aggregate(default(MemberSet), static (set, id) => set | id));

    /// <summary>Creates a message. By default, its source is A and reaches all other members.</summary>
    public static TreeGossip MessageOf(long number, TreeReach? reach = null, ulong incarnation = 3, ReplicaId? source = null) =>
        new(source ?? A, incarnation, number, reach ?? Reaching(Me, B, C, D), Encoding.UTF8.GetBytes($"word {number}"));

    public static TreeHave Has(long first, long last, bool answers = false, TreeReach reach = default, ReplicaId ask = default) =>
        new([new TreeRange(A, 3, first, last, reach, ask)], answers);

    /// <summary>Delivers messages as one step.</summary>
    public TreeDriver Receive(ReplicaId from, params TreeMessage[] messages)
    {
        Clear();
        foreach (var message in messages)
        {
            Core.Receive(Now, from, message, _out);
            Collect();
        }
        return this;
    }

    public TreeDriver Step(Action<TreeCore, Instant, TreeOutbox> what)
    {
        Clear();
        what(Core, Now, _out);
        Collect();
        return this;
    }

    public TreeDriver Publish(int times = 1)
    {
        Clear();
        while (times-- > 0)
            Core.Publish(Now, Encoding.UTF8.GetBytes("news"), _out);
        Collect();
        return this;
    }

    /// <summary>Advances the time and fires the timers that become due.</summary>
    public TreeDriver Advance(long micros)
    {
        Clear();
        long until = _now + micros;
        while (Core.NextWake <= until)
        {
            _now = Math.Max(_now, Core.NextWake);
            Core.Wake(Now, _out);
            Collect();
        }
        _now = until;
        return this;
    }

    /// <summary>Advances the time while the process is paused, and then fires its timers.</summary>
    public TreeDriver Pause(long micros)
    {
        _now += micros;
        return Step(static (core, now, step) => core.Wake(now, step));
    }

    private void Clear()
    {
        Sent.Clear();
        Delivered.Clear();
    }

    private void Collect()
    {
        Core.CheckInvariants();
        Sent.AddRange(_out.Messages);
        Delivered.AddRange(_out.Deliveries);
        _out.Clear();
    }
}
