using System.Globalization;
using System.Text;
using Quorate.Runtime.Membership;
using Quorate.Transport;

namespace Quorate.Hosting;

/// <summary>This member's connections to other members, for metrics.</summary>
/// <param name="VotingLinked">The number of connected voters, including this member if it votes.</param>
internal sealed record MemberLinks(int Voting, int VotingLinked, IReadOnlyList<MemberLink> Others)
{
    public static MemberLinks None { get; } = new(0, 0, []);

    /// <summary>Returns the previous instance if nothing has changed, because this is called ten times per second.</summary>
    public static MemberLinks Of(ClusterConfiguration configuration, ReplicaId self, Mesh mesh, MemberLinks before)
    {
        int voting = configuration.VoterCount;
        int linked = VoterReachability.CountReachable(configuration, self, mesh);
        int at = 0;
        bool isSame = before.Voting == voting && before.VotingLinked == linked;
        foreach (var m in configuration.Members)
        {
            if (m.Id == self)
                continue;
            isSame = isSame && at < before.Others.Count && before.Others[at] == new MemberLink(m.Id.Value, mesh.IsUp(m.Id));
            at++;
        }
        return isSame && at == before.Others.Count
            ? before
            : new MemberLinks(
                voting,
                linked,
                [.. configuration.Members.Where(m => m.Id != self).Select(m => new MemberLink(m.Id.Value, mesh.IsUp(m.Id)))]
            );
    }

    /// <summary>Appends the metrics in the Prometheus text format.</summary>
    public void AddTo(StringBuilder text, int id)
    {
        PrometheusText.Add(text, "quorate_members_voting", "voting members of the cluster", false, Voting, id);
        PrometheusText.Add(
            text,
            "quorate_members_linked",
            "voting members connected to this member, including itself",
            false,
            VotingLinked,
            id
        );
        if (Others.Count == 0)
            return;
        PrometheusText.Heading(text, "quorate_member_linked", "1 while this member is connected to the other member");
        foreach (var other in Others)
            text.Append(
                CultureInfo.InvariantCulture,
                $"quorate_member_linked{{id=\"{id}\",member=\"{other.Id}\"}} {(other.Linked ? 1 : 0)}\n"
            );
    }
}

/// <summary>The state of the connection to one other member.</summary>
internal readonly record struct MemberLink(byte Id, bool Linked);
