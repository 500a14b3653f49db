using System.Text;
using Quorate.Migration.Files;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Memory;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Migration.Import;

/// <summary>Checks a ZooKeeper image against a member's settings, and converts it to an <see cref="ImportSeed"/> (import.md §2).</summary>
internal sealed class ImageImport
{
    /// <summary>The highest epoch above which a cluster can begin.</summary>
    internal const long MaxEpoch = RecoveryEpochs.LargestToken >> 32;

    private readonly ZooKeeperImage _image;
    private readonly QuorateOptions _options;
    private readonly TreeSnapshotEncoder _encoder;
    private readonly int[] _accessLists;
    private readonly long _highestEpoch;

    public ImageImport(ZooKeeperImage image, QuorateOptions options)
    {
        _image = image;
        _options = options;
        _encoder = new TreeSnapshotEncoder(image.NodeCount);
        _accessLists = [.. image.Acls.Select(AddAccessList)];
        long highestZxid = 0;
        for (int index = 0; index < image.NodeCount; index++)
        {
            var node = NodeAt(index);
            _encoder.Measure(node);
            highestZxid = Math.Max(Math.Max(highestZxid, node.Row.Czxid), Math.Max(node.Side.Mzxid, node.Side.Pzxid));
        }
        _highestEpoch = Math.Max(image.Position.AcceptedEpoch, highestZxid >> 32);
    }

    /// <summary>Gets the bytes that the data will count against the memory budget.</summary>
    public long MemoryBytes => _encoder.MemoryBytes + (long)_image.Sessions.Count * MemoryLimits.SessionBytes;

    /// <summary>
    /// Returns the reasons for which a member would refuse the image. If there are none, it also does the work of an import in a scratch
    /// directory, so that the caller can time it.
    /// </summary>
    /// <exception cref="DiskException">The scratch directory cannot be written.</exception>
    public static IReadOnlyList<string> Rehearse(
        ZooKeeperImage image,
        QuorateOptions options,
        string scratchDirectory,
        CancellationToken cancellation = default
    )
    {
        var import = new ImageImport(image, options);
        if (import.Refusals() is { Count: > 0 } refusals)
            return refusals;
        using var disk = new FileDisk(static () => { });
        try
        {
            var state = import.Write(disk, scratchDirectory, _ => cancellation.ThrowIfCancellationRequested());
            CopyAndLoad(disk, new ImportSeed(disk, scratchDirectory, state.Digest), cancellation);
            return [];
        }
        finally
        {
            ImportSeed.DeleteAll(disk, scratchDirectory);
        }
    }

    /// <summary>Explains why the image cannot be imported, in complete sentences. The list is empty if it can.</summary>
    public List<string> Refusals()
    {
        List<string> refusals = [.. ImageProblems.OversizedNodes(_image, _options.JuteMaxBuffer)];
        if (refusals.Count > 0)
            refusals[^1] += $" Raise jute.maxbuffer (up to {Limits.MaxJuteBufferBytes}), or shrink or delete such nodes in ZooKeeper.";
        long budget = _options.MemoryLimitsFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes).Data;
        if (MemoryBytes >= budget)
            refusals.Add(
                $"The data needs {MemoryLimits.Text(MemoryBytes)}, but the memory budget is {MemoryLimits.Text(budget)}. "
                    + "Give the member more memory, raise memoryBudget, or delete nodes in ZooKeeper."
            );
        if (_highestEpoch > MaxEpoch)
            refusals.Add($"The epoch {_highestEpoch} exceeds the limit of {MaxEpoch}. Check the files acceptedEpoch and currentEpoch.");
        foreach (long id in _image.Sessions.Keys.Where(ImportedSessions.IsReserved).Take(1))
            refusals.Add($"The session id 0x{id:x} is reserved. Close that session in ZooKeeper, or let it expire.");
        if (ImportStart.Unsupported(_options) is { } unsupported)
            refusals.Add($"ZooKeeper's data {unsupported}.");
        return refusals;
    }

    /// <summary>Writes the seed into a data directory.</summary>
    /// <param name="progress">Receives the number of converted nodes about once per MiB.</param>
    public ImportedState Write(IDisk disk, string dataDirectory, Action<int> progress)
    {
        int next = 0;
        bool WriteSlice(ByteWriter slice)
        {
            progress(next);
            if (next == 0)
                _encoder.WriteFirst(slice);
            do TreeSnapshotEncoder.WriteRow(NodeAt(next), slice);
            while (++next < _image.NodeCount && slice.Length < OfflineSnapshots.SliceBytes);
            return next == _image.NodeCount;
        }
        var sessions = ImportedSessions.TableOf(_image.Sessions);
        ulong digest = ImportSeed.Write(disk, dataDirectory, sessions, (_encoder.Digest, _image.NodeCount), WriteSlice);
        return StateOf(_image.Position, _options) with { HighestEpoch = (uint)_highestEpoch, Digest = digest };
    }

    /// <summary>Describes a position for which there is no seed.</summary>
    public static ImportedState StateOf(ZooKeeperPosition position, QuorateOptions options) =>
        !position.HasData
            ? ImportedState.Empty
            : new(new ReplicaId((byte)options.Id), (uint)position.CurrentEpoch, position.LastZxid, (uint)position.AcceptedEpoch, 0);

    /// <summary>Does the work with which a member makes a seed its first snapshot, and restores that.</summary>
    internal static DataTree CopyAndLoad(IDisk disk, ImportSeed seed, CancellationToken cancellation)
    {
        var tree = new DataTree();
        tree.BeginRestore();
        using (var file = new SeedFile(disk, seed.FilePath, create: false))
        using (var copy = new SeedFile(disk, seed.PartPath, create: true))
        {
            copy.Append(file.Read());
            for (var slice = file.Read(); !slice.IsEmpty && tree.RestoreSlice(slice[1..]); slice = file.Read())
            {
                cancellation.ThrowIfCancellationRequested();
                copy.Append(slice);
            }
            copy.Finish();
        }
        seed.Publish();
        return tree.EndRestore() ? tree : throw new InvariantException("SnapshotRestores", "the converted tree does not match its digest");
    }

    private int AddAccessList(ZooKeeperAcl[] entries)
    {
        var list = new ByteWriter(64);
        TreeRequests.Acls(list, entries.Length);
        foreach (var entry in entries)
            TreeRequests.Acl(list, entry.Permissions, Encoding.UTF8.GetBytes(entry.Scheme), Encoding.UTF8.GetBytes(entry.Id));
        return _encoder.AddAccessList(list.Written);
    }

    private TreeSnapshotEncoder.Node NodeAt(int index)
    {
        var node = _image[index];
        var stat = node.Stat;
        long owner = node.Kind switch
        {
            ZooKeeperNodeKind.Ephemeral => NodeOwner.OfSession(stat.EphemeralOwner),
            ZooKeeperNodeKind.Container => NodeOwner.Container,
            ZooKeeperNodeKind.Ttl => NodeOwner.OfTtl(node.Ttl),
            _ => NodeOwner.None,
        };
        return new TreeSnapshotEncoder.Node
        {
            Number = index + 1,
            Name = node.Name,
            Data = node.Data,
            Row = new NodeRow
            {
                Parent = node.Parent + 1,
                Czxid = stat.Czxid,
                Ctime = stat.Ctime,
                Access = _accessLists[node.Acl],
                DataLength = node.DataIsNull ? -1 : node.Data.Length,
            },
            Side = new NodeSide
            {
                Mzxid = stat.Mzxid,
                Pzxid = stat.Pzxid,
                Mtime = stat.Mtime,
                Owner = owner,
                Version = stat.Version,
                Cversion = stat.Cversion,
                Aversion = stat.Aversion,
                Children = node.Children,
            },
        };
    }
}
