using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Joining;

/// <summary>How far a cluster is known to have come.</summary>
internal enum ClusterStage : byte
{
    /// <summary>It may never have had a leader.</summary>
    Proposed,
    HasLog,
    HasServed,
}

/// <summary>What an instance knows about a cluster (joining.md §3.1). A later release may append fields.</summary>
/// <param name="Origin">The cluster that it was created to replace, or 0.</param>
/// <param name="Members">Its newest known configuration.</param>
internal sealed record ClusterSighting(ulong Cluster, ulong Origin, ConfigurationAt Members)
{
    private const int MaxGivenUp = 16;

    public ClusterStage Stage { get; init; }

    /// <summary>Gets the wall-clock time of its creation, or 0 if it was not recorded.</summary>
    public long CreatedMillis { get; init; }

    /// <summary>Gets an upper bound of the epochs of its tokens, in all groups.</summary>
    public uint Epoch { get; init; }

    /// <summary>Gets the size of the data at one member.</summary>
    public long DataBytes { get; init; }

    /// <summary>Gets a value indicating whether an operator has created it at running instances (joining.md §8).</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Gets the clusters that operators have named as gone, the newest first. The instances of a restore drill know of none.</summary>
    public ulong[] GivenUp { get; init; } = [];

    /// <summary>Gets the clusters that are given up together with this one.</summary>
    public ulong[] Lineage => [Cluster, .. GivenUp.Take(MaxGivenUp - 1)];

    /// <summary>Gets the wall-clock time before which it has served through the creation of every cluster with a notice (§7.1).</summary>
    public long OutlivedMillis { get; init; }

    /// <summary>Gets a value indicating whether it has served in the place of an earlier cluster.</summary>
    public bool IsSuccessor => HasServed && (Origin != 0 || IsConfirmed);

    public bool HasLog => Stage >= ClusterStage.HasLog;

    public bool HasServed => Stage >= ClusterStage.HasServed;

    public ConfiguredMember[] Voters => Array.FindAll(Members.Configuration.Members, static m => m.Voter);

    public static ClusterSighting Of(BootstrapRecord record) =>
        new(record.ClusterId, record.Origin?.Cluster ?? 0, new ConfigurationAt(0, record.Configuration)) { Epoch = record.FirstEpoch };

    /// <summary>Describes the cluster of a member of release 0.3.0, whose card has no sighting.</summary>
    public static ClusterSighting Of(MemberCard member) =>
        Of(member.Record) with
        {
            Members = member.Applied,
            Stage = member.HasLog ? ClusterStage.HasServed : ClusterStage.Proposed,
        };

    /// <summary>Decodes a sighting, or returns <see langword="null"/> if the bytes are empty or malformed.</summary>
    public static ClusterSighting? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var (cluster, origin, index) = (r.UInt64(), r.UInt64(), r.Int64());
        if (!r.Ok || ClusterConfiguration.Decode(r.Sized()) is not { Members.Length: <= Limits.MaxMembers } configuration)
            return null;
        var sighting = new ClusterSighting(cluster, origin, new ConfigurationAt(index, configuration))
        {
            Stage = (ClusterStage)r.Byte(),
            CreatedMillis = r.Int64(),
            Epoch = r.UInt32(),
            DataBytes = r.Int64(),
            IsConfirmed = r.Bool(),
            GivenUp = ReadIds(ref r),
            OutlivedMillis = r.AtEnd ? 0 : r.Int64(),
        };
        return r.Ok ? sighting : null;
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.UInt64(Cluster);
        w.UInt64(Origin);
        w.Int64(Members.Index);
        w.Sized(Members.Configuration.Encode());
        w.Byte((byte)Stage);
        w.Int64(CreatedMillis);
        w.UInt32(Epoch);
        w.Int64(DataBytes);
        w.Bool(IsConfirmed);
        w.Int32(GivenUp.Length);
        Array.ForEach(GivenUp, w.UInt64);
        w.Int64(OutlivedMillis);
        return w.Written.ToArray();
    }

    /// <summary>Orders two clusters by facts that never change, so that both compute the same order (joining.md §7).</summary>
    public bool Precedes(ClusterSighting other) =>
        other.Replaces(this) || (!Replaces(other) && (CreatedMillis, Cluster).CompareTo((other.CreatedMillis, other.Cluster)) < 0);

    /// <summary>Determines whether this cluster has issued higher tokens after an operator gave the other one up.</summary>
    public bool Supersedes(ClusterSighting other)
    {
        bool supersedes = HasServed && GivenUp.Contains(other.Cluster);
        Mutants.Swap(Mutant.GoneClusterDisplacesRecovery, ref supersedes, false);
        return supersedes;
    }

    /// <summary>Determines whether the cluster of a notice may have taken the place of this one (joining.md §7.1).</summary>
    public bool MayBeReplacedBy(ClusterSighting notice)
    {
        bool isOutlived = notice.CreatedMillis < OutlivedMillis;
        Mutants.Swap(Mutant.DrillStopsProduction, ref isOutlived, false);
        return notice.Supersedes(this) || (notice.Cluster != Cluster && Precedes(notice) && !isOutlived);
    }

    /// <summary>Determines whether this cluster formed empty, although the other one already had data.</summary>
    public bool WasFormedBeside(ClusterSighting? other) =>
        other is { HasLog: true } && other.Cluster != Cluster && Origin == 0 && (!HasLog || other.Precedes(this));

    /// <summary>Adds what another sighting knows, if it describes the same cluster.</summary>
    public ClusterSighting MergedWith(ClusterSighting? other) =>
        other?.Cluster != Cluster
            ? this
            : this with
            {
                Members = other.Members.Index > Members.Index ? other.Members : Members,
                Stage = other.Stage > Stage ? other.Stage : Stage,
                CreatedMillis = Math.Max(CreatedMillis, other.CreatedMillis),
                Epoch = Math.Max(Epoch, other.Epoch),
                IsConfirmed = IsConfirmed || other.IsConfirmed,
                GivenUp = GivenUp.Length > 0 ? GivenUp : other.GivenUp,
                OutlivedMillis = Math.Max(OutlivedMillis, other.OutlivedMillis),
            };

    private static ulong[] ReadIds(ref ByteReader r)
    {
        ulong[] ids = new ulong[r.AtEnd ? 0 : r.Count(sizeof(ulong))];
        for (int i = 0; i < ids.Length; i++)
            ids[i] = r.UInt64();
        return ids;
    }

    private bool Replaces(ClusterSighting other) => Origin == other.Cluster || GivenUp.Contains(other.Cluster);
}
