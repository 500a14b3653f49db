using System.Text;
using Quorate.Protocols.Broadcast;

namespace Quorate.Protocols.Tests.Broadcast;

/// <summary>One member, whose others are played by the test.</summary>
internal sealed class TreeStage
{
    public static readonly ReplicaId Me = new(1),
        A = new(2),
        B = new(3),
        C = new(4),
        D = new(5);

    private readonly TreeOutbox _out = new();
    private long _now = 1_000_000;

    public TreeStage(TreeOptions? options = null, params ReplicaId[] linked)
    {
        Core = new TreeCore(options ?? new TreeOptions());
        Core.Start(Now, Me, 7, _out);
        foreach (var peer in linked)
            Does((core, now, step) => core.Up(now, peer, step));
        Clear();
    }

    public TreeCore Core { get; }
    public List<TreeSend> Sent { get; } = [];
    public List<TreeDelivery> Given { get; } = [];
    private Instant Now => new(_now, 0);

    /// <summary>"1 2 5": what users were given in this step.</summary>
    public string Numbers => string.Join(' ', Given.Select(static d => d.Missed > 0 ? $"(-{d.Missed}) {d.Number}" : $"{d.Number}"));

    /// <summary>Who was sent a message of that kind, in the order of sending.</summary>
    public string To<T>()
        where T : TreeMessage => string.Join(' ', Sent.Where(static s => s.Message is T).Select(static s => s.To));

    public static TreeReach Reaching(params ReplicaId[] members) =>
        new((uint)members.Length + 1, members.Aggregate(default(MemberSet), static (set, id) => set | id));

    /// <summary>Of A's, which reaches all others unless it is said.</summary>
    public static TreeGossip Says(long number, TreeReach? reach = null, ulong life = 3, ReplicaId? source = null) =>
        new(source ?? A, life, number, reach ?? Reaching(Me, B, C, D), Encoding.UTF8.GetBytes($"word {number}"));

    public static TreeHave Has(long first, long last, bool answers = false, TreeReach reach = default, ReplicaId ask = default) =>
        new([new TreeRange(A, 3, first, last, reach, ask)], answers);

    /// <summary>What it sent and gave because of these messages alone.</summary>
    public TreeStage Hears(ReplicaId from, params TreeMessage[] messages)
    {
        Clear();
        foreach (var message in messages)
        {
            Core.Receive(Now, from, message, _out);
            Collect();
        }
        return this;
    }

    public TreeStage Does(Action<TreeCore, Instant, TreeOutbox> what)
    {
        Clear();
        what(Core, Now, _out);
        Collect();
        return this;
    }

    public TreeStage Publishes(int times = 1)
    {
        Clear();
        while (times-- > 0)
            Core.Publish(Now, Encoding.UTF8.GetBytes("news"), _out);
        Collect();
        return this;
    }

    /// <summary>Lets time go by.</summary>
    public TreeStage Waits(long micros)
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

    /// <summary>The process does not run for a while; then its timers come first.</summary>
    public TreeStage Sleeps(long micros)
    {
        _now += micros;
        return Does(static (core, now, step) => core.Wake(now, step));
    }

    private void Clear()
    {
        Sent.Clear();
        Given.Clear();
    }

    private void Collect()
    {
        Core.CheckInvariants();
        Sent.AddRange(_out.Messages);
        Given.AddRange(_out.Deliveries);
        _out.Clear();
    }
}
