using System.Diagnostics;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Copies the frozen partitions and the gossip groups from the members to a backup, one response at a time.</summary>
internal sealed class BackupDownload(BackupLinks links, BackupPlan plan, BackupWriter writer, IProgress<QuorateBackupProgress>? progress)
{
    /// <summary>Longer steps mostly wait for the network or the destination, which takes nothing from the member.</summary>
    private const int MaxPauseMillis = 20;

    private readonly ByteWriter _received = new();
    private readonly List<Range> _slices = [];
    private readonly long _estimated = plan.Partitions.Sum(static partition => partition.Bytes);
    private long _read;

    public bool IsPaced { get; init; }

    public async Task<QuorateBackupResult> RunAsync(DateTimeOffset started, CancellationToken cancellationToken)
    {
        var root = plan.Partitions[0].Source;
        var header = new BackupHeader(root.ClusterId, root.Protocol, started, plan.Partitions.Max(static partition => partition.Rules))
        {
            ClusterName = links.All.Select(static link => link.ClusterName).FirstOrDefault(static name => name.Length > 0, ""),
            MissingPartitions = plan.Missing,
        };
        await writer.WriteHeaderAsync(header, cancellationToken).ConfigureAwait(false);
        foreach (var partition in plan.Partitions)
            await CopyAsync(partition, cancellationToken).ConfigureAwait(false);
        var missing = new SortedSet<int>();
        foreach (var (name, epoch) in plan.GossipGroups)
        {
            var copied = await CopyGossipAsync(name, epoch, cancellationToken).ConfigureAwait(false);
            missing.UnionWith(root.Members.Select(static member => member.Id).Except(copied));
        }
        await writer.CompleteAsync(cancellationToken).ConfigureAwait(false);
        progress?.Report(new(_read, _read));
        return new QuorateBackupResult
        {
            Time = started,
            Bytes = writer.BytesWritten,
            Partitions = plan.Partitions.Count,
            GossipGroups = plan.GossipGroups.Count,
            MissingGossipMembers = [.. missing],
        };
    }

    private async Task CopyAsync(FrozenPartition partition, CancellationToken cancellationToken)
    {
        await writer.BeginPartitionAsync(partition.Number, partition.Snapshot, cancellationToken).ConfigureAwait(false);
        for (bool isLast = false; !isLast; )
        {
            long began = Stopwatch.GetTimestamp();
            isLast = await partition
                .Source.RequestAsync(BackupFrame.Read, w => w.Int32(partition.Number), ReadSlices, cancellationToken)
                .ConfigureAwait(false);
            foreach (var slice in _slices)
                await writer.WriteSliceAsync(_received.Array.AsMemory(slice), cancellationToken).ConfigureAwait(false);
            Report();
            if (IsPaced && !isLast)
                await PauseAsync(Stopwatch.GetElapsedTime(began), cancellationToken).ConfigureAwait(false);
        }
        await writer.EndPartitionAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Pauses for twice as long as a step took, which leaves most of the processor time to the member's clients.</summary>
    private static Task PauseAsync(TimeSpan step, CancellationToken cancellationToken) =>
        Task.Delay((int)Math.Min(2 * step.TotalMilliseconds, MaxPauseMillis), cancellationToken);

    private bool ReadSlices(ref ByteReader r)
    {
        _received.Clear();
        _slices.Clear();
        for (var slice = r.Sized(); !slice.IsEmpty; slice = r.Sized())
        {
            _slices.Add(_received.Length..(_received.Length + slice.Length));
            _received.Bytes(slice);
        }
        return r.Bool();
    }

    /// <summary>Copies every reachable replica, because a write may be on only one. Returns the members that were read in full.</summary>
    private async Task<List<int>> CopyGossipAsync(string name, uint epoch, CancellationToken cancellationToken)
    {
        var copied = new List<int>();
        bool isAnyCaughtUp = false;
        string reason = "no reachable member has caught up";
        foreach (var link in links.All)
        {
            try
            {
                isAnyCaughtUp |= await CopyReplicaAsync(link, name, epoch, cancellationToken).ConfigureAwait(false);
                copied.Add(link.Member);
            }
            catch (QuorateUnavailableException failure)
            {
                reason = failure.Message; // the result lists the member as missing
            }
        }
        return isAnyCaughtUp ? copied : throw new QuorateUnavailableException($"the gossip group \"{name}\" cannot be read ({reason})");
    }

    /// <returns><see langword="true"/> if the replica had caught up with the others since its member started.</returns>
    private async Task<bool> CopyReplicaAsync(BackupLink link, string name, uint epoch, CancellationToken cancellationToken)
    {
        byte[] cursor = [];
        bool isCaughtUp = true;
        do
        {
            cursor = await link.RequestAsync(
                    BackupFrame.ReadGossip,
                    w =>
                    {
                        w.Text(name);
                        w.UInt32(epoch);
                        w.Sized(cursor);
                    },
                    (ref r) =>
                    {
                        isCaughtUp &= r.Bool();
                        _received.Clear();
                        _received.Bytes(r.Sized());
                        return r.Sized().ToArray();
                    },
                    cancellationToken
                )
                .ConfigureAwait(false);
            var chunk = _received.Array.AsMemory(0, _received.Length);
            await writer.WriteGossipChunkAsync(name, chunk, cancellationToken).ConfigureAwait(false);
            Report();
        } while (cursor.Length > 0);
        return isCaughtUp;
    }

    private void Report()
    {
        _read += _received.Length;
        progress?.Report(new(_read, Math.Max(_read, _estimated)));
    }
}
