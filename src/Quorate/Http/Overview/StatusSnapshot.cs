using System.Text.Json;
using Quorate.Hosting;
using Quorate.Protocols.Quorums;

namespace Quorate.Http.Overview;

/// <summary>What a member knew about its cluster in one turn. Any thread may read it.</summary>
internal sealed class StatusSnapshot(Instant at, MemberStatus status, IReadOnlyList<MemberDetails> members)
{
    private byte[]? _json;

    public Instant At => at;

    public MemberStatus Status => status;

    public IReadOnlyList<MemberDetails> Members => members;

    public IEnumerable<HealthProblem> Problems => ClusterProblems.Of(this);

    /// <summary>Gets the Unix time in milliseconds at which the newest known backup started, or 0 if none is known.</summary>
    public long BackupMillis { get; init; }

    /// <summary>Gets the status as JSON, which is serialized when it is first requested.</summary>
    public byte[] Json => _json ??= JsonSerializer.SerializeToUtf8Bytes(status, ApiJson.Default.MemberStatus);

    /// <summary>Gets how many more of the connected voters may fail: -1 without a quorum, and null if no quorum applies.</summary>
    public int? SpareVoters =>
        status is not { Protocol: "caspaxos", Role: not "forming" }
            ? status.MayFail
            : Math.Max(
                -1,
                status.Members.Count(static m => m.Voter && m.Linked) - Majorities.Of(status.Members.Count(static m => m.Voter))
            );

    public MemberDetails? DetailsOf(int id) => members.FirstOrDefault(m => m.Id == id);
}
