using System.Globalization;
using Quorate.Protocols.Quorums;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>Builds one member's view of all cluster members. Runs on the event loop.</summary>
internal static class MemberViews
{
    public static IReadOnlyList<MemberView> Of(Member member, string ownHttp)
    {
        var configured = member.Formed
            ? member.KnownConfiguration.Members
            : [.. member.Options.Members.Select(m => new ConfiguredMember(m.Id, 0, true, m.Address))];
        return [.. configured.Select(m => m.Id == member.Options.Self ? ForSelf(member, m, ownHttp) : ForPeer(member, m))];
    }

    /// <summary>Adds the quorum size and failure tolerance. This is computed off the event loop.</summary>
    public static MemberStatus WithQuorum(MemberStatus status, ClusterConfiguration configuration) =>
        status with
        {
            VotersNeeded = VotersNeeded(configuration),
            MayFail = FailureTolerance.Of(configuration, id => status.Members.Any(m => m.Id == id.Value && m.Linked)),
        };

    /// <summary>Returns the quorum size, or null for weighted and zone quorums.</summary>
    private static int? VotersNeeded(ClusterConfiguration configuration) =>
        configuration.Rule.Kind switch
        {
            QuorumKind.Majority => Majorities.Of(configuration.VoterCount),
            QuorumKind.Byzantine => Byzantine.Quorum(configuration.VoterCount),
            QuorumKind.Flexible => Math.Max(configuration.Rule.Election, configuration.Rule.Write),
            _ => null,
        };

    /// <summary>Formats Unix milliseconds as an ISO 8601 time.</summary>
    public static string TimeOf(long wallMillis) =>
        DateTimeOffset.FromUnixTimeMilliseconds(wallMillis).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Returns the member's role as shown in its status.</summary>
    public static string RoleOf(Member member) =>
        !member.Formed ? "forming"
        : member.Removed ? "removed"
        : member.Sessions.Alone ? "standalone"
        : member.Status.Role is Role.PreCandidate ? "candidate"
        : member.Status.Role.ToString().ToLowerInvariant();

    /// <summary>Builds the view of another member from the state of its connection alone.</summary>
    public static MemberView FromLink(Mesh mesh, ReplicaId id, string address, bool votes) =>
        new(id.Value, address, votes, mesh.IsUp(id), null, HttpEndpoint.Reachable(mesh.HttpOf(id), address))
        {
            Why = mesh.DownReason(id).Text,
            DisconnectKind = mesh.DownReason(id).Kind,
        };

    private static MemberView ForSelf(Member member, ConfiguredMember m, string http)
    {
        var load = member.Loads.Of(m.Id);
        return new MemberView(m.Id.Value, m.Address, m.Voter, true, member.Sessions.AppliedIndex, HttpEndpoint.Reachable(http, m.Address))
        {
            Behind = Math.Max(0, member.Status.Commit - member.Sessions.AppliedIndex),
            Lags = member.Health.Survey.IsBehindInRoot(m.Id),
            LowSpace = member.Formed && member.Sessions.LowSpace,
            FreeBytes = Known(load?.Measured.FreeBytes),
            DiskBytes = Known(load?.Measured.DiskBytes),
            RequestsPerSecond = load?.Measured.RequestsPerSecond,
            Connections = member.Sessions.ConnectionCount,
            PreviousSecretConnections = load?.Measured.PreviousSecretConnections,
            PreviousSecretUsedAt = KnownTime(load?.Measured.PreviousSecretMillis),
            Labels = Labels.Text(member.Options.Labels),
        };
    }

    private static MemberView ForPeer(Member member, ConfiguredMember m)
    {
        bool linked = member.Mesh.IsUp(m.Id);
        var load = member.Loads.Of(m.Id);
        bool leads = member.Status.Role == Role.Leader;
        long? reported = leads && member.Sessions.ReportOf(m.Id) is { HeardAt: > 0 } report ? report.Applied : null;
        string http = load?.Measured.Http is { Length: > 0 } told ? told : member.Mesh.HttpOf(m.Id);
        return new MemberView(m.Id.Value, m.Address, m.Voter, linked, reported ?? load?.Applied, HttpEndpoint.Reachable(http, m.Address))
        {
            Why = member.Mesh.DownReason(m.Id).Text,
            DisconnectKind = member.Mesh.DownReason(m.Id).Kind,
            Since = linked ? "" : TimeOf(member.Loads.MissingSince(m.Id)),
            Behind = load?.Behind,
            Lags = linked && member.Health.Survey.IsBehindInRoot(m.Id) ? true : load?.Lags,
            LowSpace = member.Formed && member.DiskSpace.IsFull(m.Id),
            FreeBytes = Known(load?.Measured.FreeBytes),
            DiskBytes = Known(load?.Measured.DiskBytes),
            RequestsPerSecond = load?.Measured.RequestsPerSecond,
            Connections = load?.Connections,
            PreviousSecretConnections = load?.Measured.PreviousSecretConnections,
            PreviousSecretUsedAt = KnownTime(load?.Measured.PreviousSecretMillis),
            Labels = Labels.Text(member.Facts.Of(m.Id)?.Labels ?? []),
        };
    }

    private static DateTimeOffset? KnownTime(long? wallMillis) =>
        wallMillis > 0 && wallMillis <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(wallMillis.Value)
            : null;

    private static long? Known(long? bytes) => bytes < 0 ? null : bytes;
}
