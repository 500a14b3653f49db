using Quorate.Http;
using Quorate.Runtime.Joining;

namespace Quorate.Hosting;

/// <summary>Describes an instance that is no member yet.</summary>
internal static class CandidateStatus
{
    public const string Joining = "joining";
    public const string Standby = "standby";

    public static MemberStatus Of(MemberRunner runner, Candidacy candidacy) =>
        new()
        {
            Id = 0,
            Protocol = runner.Options.Protocol,
            Role = candidacy.IsStandby ? Standby : Joining,
            Autopilot = candidacy.Activity,
            Blocked = candidacy.State == CandidateState.Blocked,
            Serving = false,
            Term = 0,
            Leader = 0,
            Commit = 0,
            Applied = 0,
            Zxid = "0x0",
            Sessions = 0,
            Connections = 0,
            Watches = 0,
            Nodes = 0,
            DataBytes = 0,
            Storage = runner.Options.Storage,
            LowSpace = false,
            Cluster = new string('0', 16),
            Directory = new string('0', 16),
            Run = 0,
            ZooKeeper = "",
            Peer = runner.Join!.Settings.Address,
            UptimeSeconds = runner.UptimeSeconds,
            Version = QuorateVersion.Text,
            Time = MemberViews.TimeOf(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()),
            Members = [],
            SafeToStop = candidacy.State != CandidateState.Suspended,
        };
}
