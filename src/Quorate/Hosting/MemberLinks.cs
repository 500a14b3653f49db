using System.Globalization;
using System.Text;
using Quorate.Runtime.Membership;
using Quorate.Transport;

namespace Quorate.Hosting;

/// <summary>Which other members this one has a link to, for metrics.</summary>
/// <param name="Voting">Voters of the cluster.</param>
/// <param name="VotingLinked">Those that are linked, this member among them when it votes.</param>
/// <param name="Others">Every other member.</param>
internal sealed record MemberLinks(int Voting, int VotingLinked, IReadOnlyList<MemberLink> Others)
{
    public static MemberLinks None { get; } = new(0, 0, []);

    /// <summary>The one before when nothing changed: it is asked for ten times a second.</summary>
    public static MemberLinks Of(ClusterConfiguration configuration, ReplicaId self, Mesh mesh, MemberLinks before)
    {
        int voting = configuration.VoterCount, linked = Attendance.There(configuration, self, mesh), at = 0;
        bool isSame = before.Voting == voting && before.VotingLinked == linked;
        foreach (var m in configuration.Members)
        {
            if (m.Id == self) continue;
            isSame = isSame && at < before.Others.Count && before.Others[at] == new MemberLink(m.Id.Value, mesh.IsUp(m.Id));
            at++;
        }
        return isSame && at == before.Others.Count ? before
            : new MemberLinks(voting, linked,
                [.. configuration.Members.Where(m => m.Id != self).Select(m => new MemberLink(m.Id.Value, mesh.IsUp(m.Id)))]);
    }

    /// <summary>The lines of Prometheus' text.</summary>
    public void AddTo(StringBuilder text, int id)
    {
        PrometheusText.Heading(text, "quorate_members_voting", "voters of the cluster");
        text.Append(CultureInfo.InvariantCulture, $"quorate_members_voting{{id=\"{id}\"}} {Voting}\n");
        PrometheusText.Heading(text, "quorate_members_linked", "voters that this member has a link to, itself among them");
        text.Append(CultureInfo.InvariantCulture, $"quorate_members_linked{{id=\"{id}\"}} {VotingLinked}\n");
        if (Others.Count == 0) return;
        PrometheusText.Heading(text, "quorate_member_linked", "1 while this member has a link to that one");
        foreach (var other in Others)
            text.Append(CultureInfo.InvariantCulture,
                $"quorate_member_linked{{id=\"{id}\",member=\"{other.Id}\"}} {(other.Linked ? 1 : 0)}\n");
    }
}

/// <summary>A link to one other member.</summary>
internal readonly record struct MemberLink(byte Id, bool Linked);
