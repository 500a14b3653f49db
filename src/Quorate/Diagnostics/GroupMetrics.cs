using System.Text;
using Quorate.Hosting;

namespace Quorate.Shell;

/// <summary>
/// The figures of a member without ZooKeeper's face as the Prometheus text of /metrics; read from what its main loop publishes.
/// </summary>
public static class GroupMetrics
{
    private static readonly Figure<RegisterFigures>[] s_registers =
    [
        new("quorate.registers.serving", "", "1 while changes are taken", false, f => f.Serving ? 1 : 0),
        new("quorate.registers", "{register}", "registers of which this member has a record", false, f => f.Registers),
        new("quorate.registers.size", "By", "bytes of their records", false, f => f.Bytes),
        new("quorate.registers.applied", "{record}", "records that this member has made durable", true, f => f.Applied),
        new("quorate.registers.waiting", "{change}", "changes that wait for their answer here", false, f => f.Waiting),
        new("quorate.registers.answered", "{change}", "changes answered here since the start", true, f => f.Answered),
        new("quorate.journal.low_space", "", "1 while new changes are refused for lack of room", false, f => f.LowSpace ? 1 : 0),
    ];

    private static readonly Figure<RingFigures>[] s_ring =
    [
        new("quorate.ring.serving", "", "1 while this member is on a ring", false, f => f.Serving ? 1 : 0),
        new("quorate.ring.members", "{member}", "members on its ring", false, f => f.Members),
        new("quorate.ring.messages", "{message}", "messages delivered since the start", true, f => f.Messages),
        new("quorate.ring.configurations", "{configuration}", "configurations delivered since the start, transitional ones too", true,
            f => f.Configurations),
        new("quorate.ring.waiting", "{message}", "own messages that are not delivered yet", false, f => f.Waiting),
    ];

    /// <summary>The text format that Prometheus scrapes.</summary>
    public static string Prometheus(RegisterGroup group) => Text(s_registers, group.Figures, group);

    /// <summary>The same of a ring alone.</summary>
    public static string Prometheus(RingGroup ring) => Text(s_ring, ring.Figures, ring);

    private static string Text<T>(Figure<T>[] figures, T values, IServed member) where T : LoopFigures
    {
        int id = MemberRunner.Of(member).Options.Id;
        var text = new StringBuilder(2048);
        PrometheusText.Add(text, figures, values, id);
        LevelMetric.AddTo(text, member);
        values.Links.AddTo(text, id);
        return text.ToString();
    }
}
