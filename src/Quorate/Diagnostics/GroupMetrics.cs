using System.Text;
using Quorate.Hosting;

namespace Quorate.Shell;

/// <summary>Formats the metrics of a <see cref="RegisterGroup"/> or a <see cref="RingGroup"/> for Prometheus.</summary>
public static class GroupMetrics
{
    private static readonly MetricDefinition<RegisterMetrics>[] s_registers =
    [
        new("quorate.registers.serving", "", "1 while this member accepts changes", false, f => f.Serving ? 1 : 0),
        new("quorate.registers", "{register}", "registers stored at this member", false, f => f.Registers),
        new("quorate.registers.size", "By", "total size of the stored registers", false, f => f.Bytes),
        new("quorate.registers.applied", "{record}", "records that this member has made durable", true, f => f.Applied),
        new("quorate.registers.waiting", "{change}", "changes awaiting a response at this member", false, f => f.Waiting),
        new("quorate.registers.answered", "{change}", "changes completed at this member since startup", true, f => f.Answered),
        new("quorate.journal.low_space", "", "1 while changes are rejected for lack of disk space", false, f => f.LowSpace ? 1 : 0),
        new("quorate.history.conflicts", "{replica}", "1 while a member that has voted on an older copy stops the group", false, f =>
            f.HistoryConflicts
        ),
    ];

    private static readonly MetricDefinition<RingMetrics>[] s_ring =
    [
        new("quorate.ring.serving", "", "1 while this member is on a ring", false, f => f.Serving ? 1 : 0),
        new("quorate.ring.members", "{member}", "members on the current ring", false, f => f.Members),
        new("quorate.ring.messages", "{message}", "messages delivered since startup", true, f => f.Messages),
        new(
            "quorate.ring.configurations",
            "{configuration}",
            "configurations delivered since startup, including transitional ones",
            true,
            f => f.Configurations
        ),
        new("quorate.ring.waiting", "{message}", "messages sent by this member and not yet delivered", false, f => f.Waiting),
    ];

    /// <summary>Returns the metrics of a register group member in the Prometheus text format.</summary>
    public static string Prometheus(RegisterGroup group) => Text(s_registers, group.Metrics, group);

    /// <summary>Returns the metrics of a ring member in the Prometheus text format.</summary>
    public static string Prometheus(RingGroup ring) => Text(s_ring, ring.Metrics, ring);

    private static string Text<T>(MetricDefinition<T>[] metrics, T values, IServed member)
        where T : LoopMetrics
    {
        int id = MemberRunner.Of(member).Options.Id;
        var text = new StringBuilder(2048);
        PrometheusText.Add(text, metrics, values, id);
        LevelMetric.AddTo(text, member);
        values.Links.AddTo(text, id);
        CertificateExpiry.Family.AddTo(text, id, MemberRunner.Of(member).Certificates);
        return text.ToString();
    }
}
