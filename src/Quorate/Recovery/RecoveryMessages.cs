using System.Text.Json.Serialization;
using Quorate.Backups;

namespace Quorate.Recovery;

/// <summary>What the recovery command requests from an instance (joining.md §8). The numbers are on the wire.</summary>
internal enum RecoveryStep
{
    Survey = 0,

    /// <summary>Suspends the instance, unless its member has a quorum.</summary>
    Suspend = 1,

    /// <summary>Suspends the instance even if it serves, because its cluster will be retired, or it recovers a partition.</summary>
    SuspendServing = 2,

    /// <summary>Extends the suspension, and fails if it has ended.</summary>
    Renew = 3,
    ListFiles = 4,
    ReadFile = 5,
    WriteFile = 6,
    Create = 7,

    /// <summary>Makes a suspended instance an empty candidate for the cluster that is kept.</summary>
    Retire = 8,
    Resume = 9,

    /// <summary>Makes a running instance forget a retired cluster.</summary>
    Forget = 10,
    InspectBackup = 11,

    /// <summary>Finds the longest lease in the data of a suspended member.</summary>
    InspectCopy = 12,

    /// <summary>Removes a lost member from a serving cluster, although partitions still name it.</summary>
    RemoveMember = 13,
    RecoverPartitions = 14,
}

/// <summary>The data from which a new cluster is created.</summary>
internal enum RecoverySource
{
    Copies = 0,
    Backup = 1,
    Empty = 2,
}

/// <summary>The operator's choices for a new cluster, or for partitions.</summary>
/// <param name="Above">A value that all new tokens exceed.</param>
/// <param name="Backup">The path of a backup at the instance, or null if the command has sent the file.</param>
/// <param name="Lost">The encoded sighting of the lost cluster, if there is one.</param>
/// <param name="NamesGoneInstances">Whether the operator has confirmed any address as gone, unlike in a restore drill.</param>
/// <param name="Partitions">The numbers of the partitions that are recovered in a serving cluster.</param>
internal sealed record RecoveryOrder(
    RecoverySource Source,
    long Above,
    int MaxLeaseMillis,
    bool AcceptsDamage,
    bool AcceptsMissingPartitions,
    string? Backup = null,
    byte[]? Lost = null,
    bool NamesGoneInstances = false,
    int[]? Partitions = null
);

/// <summary>A file, or a piece of it.</summary>
/// <param name="Name">The relative path, with forward slashes.</param>
/// <param name="Length">The length of the whole file.</param>
/// <param name="Bytes">The content at the offset, without trailing zeros.</param>
internal sealed record FilePiece(string Name, long Length, long Offset = 0, byte[]? Bytes = null)
{
    public const int MaxBytes = 2 << 20;

    public IEnumerable<FilePiece> Split() =>
        Enumerable.Range(0, (int)(Math.Max(0, Length - 1) / MaxBytes) + 1).Select(i => this with { Offset = (long)i * MaxBytes });

    public FilePiece ReadFrom(string path)
    {
        using var file = File.OpenRead(path);
        byte[] bytes = new byte[Math.Clamp(file.Length - Offset, 0, MaxBytes)];
        file.Position = Offset;
        file.ReadExactly(bytes);
        return this with { Bytes = bytes[..(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1)] };
    }
}

/// <summary>A request of the recovery command. Repeating it has no further effect.</summary>
/// <param name="Run">A random number that identifies this run of the command.</param>
/// <param name="Key">The operator's key, if the instance has asked for it.</param>
/// <param name="Kept">The encoded sighting of the cluster that takes the place of the retired one.</param>
/// <param name="Directory">The directory id that the survey has found at the instance. Another recovery changes it.</param>
/// <param name="Removed">The directory id of the member to remove.</param>
internal sealed record RecoveryRequest(
    RecoveryStep Step,
    string ClusterName = "",
    long Run = 0,
    string? Key = null,
    FilePiece? File = null,
    RecoveryOrder? Order = null,
    ulong Retired = 0,
    byte[]? Kept = null,
    ulong? Directory = null,
    ulong? Removed = null
);

/// <summary>Describes the data of a running member.</summary>
/// <param name="Position">The index of the root's last entry.</param>
/// <param name="ServedMillis">The time at which the member last saw its cluster serve, or 0.</param>
/// <param name="CanVote">Whether the copy could be part of a quorum.</param>
/// <param name="PartitionVoters">The voters of each partition on disk, for the command of release 0.4.0.</param>
/// <param name="Epoch">The root's present epoch.</param>
/// <param name="Partitions">The partitions on disk that need a majority. It is null from release 0.4.0, which lacks the later steps too.</param>
/// <param name="Data">The path of the data directory. It is null from release 0.4.0.</param>
/// <param name="EndangeredGroups">The memory groups that would lose data if this member were suspended now.</param>
/// <param name="StalledVolatileGroups">The memory and mapped groups with a partition that has no quorum.</param>
internal sealed record SurvivingCopy(
    ulong Term,
    long Position,
    long LastWriteMillis,
    long ServedMillis,
    bool CanVote,
    byte[][] PartitionVoters,
    uint Epoch,
    long StartedMillis,
    SurveyedPartition[]? Partitions = null,
    string? Data = null,
    string[]? EndangeredGroups = null,
    string[]? StalledVolatileGroups = null
);

/// <summary>A partition of a group, and the ids of its voters.</summary>
internal sealed record SurveyedPartition(string Group, int Number, byte[] Voters);

/// <summary>Describes since when a candidate has not seen a cluster serve.</summary>
/// <param name="HasSeenServing">Whether it saw one at that time. Otherwise, that is the time of its start.</param>
internal sealed record CandidateWait(long SinceMillis, bool HasSeenServing);

/// <summary>An instance's reply to the recovery command.</summary>
/// <param name="IsPending">Whether the step is in progress, so that the command must repeat the request.</param>
/// <param name="KeyFile">The path of the operator's key, if the request needs it.</param>
/// <param name="Card">The instance's encoded card.</param>
/// <param name="Created">The encoded sighting of the new cluster.</param>
/// <param name="Epoch">The highest epoch in the inspected backup, if it is readable. In a survey, it is that of the notices.</param>
/// <param name="Successor">The encoded sighting of a cluster whose notice says that it has replaced that of the card.</param>
/// <param name="Position">The index of the root's last entry in the inspected backup.</param>
/// <param name="LeaseMillis">The longest lease or session timeout in the inspected copy, if it is readable.</param>
internal sealed record RecoveryReply(
    string? Error = null,
    bool IsPending = false,
    string? KeyFile = null,
    string[]? Warnings = null,
    byte[]? Card = null,
    SurvivingCopy? Copy = null,
    StoredBackup[]? Backups = null,
    FilePiece[]? Files = null,
    byte[]? Created = null,
    uint? Epoch = null,
    byte[]? Successor = null,
    CandidateWait? Wait = null,
    long? Position = null,
    int? LeaseMillis = null
);

[JsonSourceGenerationOptions(
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata
)]
[JsonSerializable(typeof(RecoveryRequest))]
[JsonSerializable(typeof(RecoveryReply))]
internal sealed partial class RecoveryJson : JsonSerializerContext;
