using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Bootstrap;

/// <summary>Copies an <see cref="ImportSeed"/> between unformed members, one chunk at a time (import.md §3).</summary>
internal sealed class SeedTransfer(IDisk disk, string dataDirectory, Mesh mesh, IEventLog eventLog)
{
    internal const int ChunkBytes = 1024 * 1024;

    /// <summary>The number of calls of <see cref="Obtain"/> without progress after which a request is repeated.</summary>
    private const int RetryCalls = 10;

    private const long ProgressBytes = 256L * ChunkBytes;

    private ImportedState? _wanted;
    private ImportedState? _held;
    private long _received;
    private int _idleCalls;

    /// <summary>Returns true if the seed is durable at this member. Otherwise, starts or continues to fetch it.</summary>
    public bool Obtain(ImportedState state)
    {
        if (state == _held)
            return true;
        var seed = SeedOf(state.Digest);
        if (disk.Exists(seed.FilePath))
        {
            disk.SyncDirectory(ImportSeed.FolderIn(dataDirectory)); // an earlier process may have been killed just after the rename
            _held = state;
            _wanted = null;
            return true;
        }
        if (_wanted is null || (_wanted.Source, _wanted.Digest) != (state.Source, state.Digest))
        {
            eventLog.Log(LogEvent.Import, Severity.Info, $"fetching the ZooKeeper data of member {state.Source.Value} ({state})");
            seed.BeginPart();
            _wanted = state;
            _received = 0;
            _idleCalls = RetryCalls;
        }
        if (++_idleCalls > RetryCalls)
            Request(state);
        return false;
    }

    /// <summary>Abandons a transfer from a peer. After a restart, its seed may have the same state in another order.</summary>
    public void OnLinkChanged(ReplicaId peer)
    {
        if (_wanted?.Source == peer)
            _wanted = null;
    }

    public void OnRequest(ReplicaId from, ulong digest, long offset)
    {
        string path = SeedOf(digest).FilePath;
        if (mesh.Unsent(from) >= ChunkBytes || !disk.Exists(path))
            return;
        using var file = disk.Open(path, create: false);
        long length = file.Length;
        if (offset < 0 || offset >= length)
            return;
        byte[] chunk = new byte[Math.Min(ChunkBytes, length - offset)];
        int read = file.Read(offset, chunk);
        if (Begin(from, BootstrapFrame.SeedChunk, digest, offset) is not { } w)
            return;
        w.Bool(offset + read == length);
        w.Sized(chunk.AsSpan(0, read));
        mesh.End(from);
    }

    /// <summary>Stores a chunk. Throws <see cref="StorageRefusal"/> if it completes a damaged seed.</summary>
    public void OnChunk(ReplicaId from, ulong digest, long offset, bool isLast, ReadOnlySpan<byte> bytes)
    {
        if (_wanted is not { } state || (state.Source, state.Digest, _received) != (from, digest, offset))
            return;
        _received += bytes.Length;
        if (!isLast)
            Request(state);
        var seed = SeedOf(digest);
        using (var part = disk.Open(seed.PartPath, create: true))
            part.Write(offset, bytes);
        if (isLast || _received % ProgressBytes == 0)
            eventLog.Log(LogEvent.Import, Severity.Info, $"received {Memory.MemoryLimits.Text(_received)} from member {from.Value}");
        if (!isLast)
            return;
        using (var file = new SeedFile(disk, seed.PartPath, create: false))
            while (!file.Read().IsEmpty)
                continue; // reading verifies the checksums
        seed.Publish();
        _wanted = null;
    }

    private ImportSeed SeedOf(ulong digest) => new(disk, dataDirectory, digest);

    private void Request(ImportedState state)
    {
        if (Begin(state.Source, BootstrapFrame.SeedRequest, state.Digest, _received) is null)
            return;
        mesh.End(state.Source);
        _idleCalls = 0;
    }

    private ByteWriter? Begin(ReplicaId to, BootstrapFrame frame, ulong digest, long offset)
    {
        if (mesh.Begin(to, FrameKind.Formation) is not { } w)
            return null;
        w.Byte((byte)frame);
        w.UInt64(digest);
        w.Int64(offset);
        return w;
    }
}
