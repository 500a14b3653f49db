using System.Text;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.ZooKeeperClients;

/// <summary>The kinds of watch that are set on a path.</summary>
internal enum Watched : byte
{
    None,
    Data,
    Exist,
    Child,
    Persistent,
    Recursive,
}

/// <summary>Watches belong to a connection, so the client tracks them and restores them after a reconnect (zookeeper.md §1.7).</summary>
internal sealed partial class ZooKeeperClient
{
    /// <summary>The size at which a setWatches request is split, as in the Java client.</summary>
    private const int SetWatchesBytes = 128 * 1024;

    private readonly SortedSet<string>[] _watches =
    [
        new(StringComparer.Ordinal),
        new(StringComparer.Ordinal),
        new(StringComparer.Ordinal),
        new(StringComparer.Ordinal),
        new(StringComparer.Ordinal),
    ];

    /// <summary>The number of active watches of all kinds.</summary>
    public int WatchCount => _watches.Sum(w => w.Count);

    private void Keep(Watched kind, string path, int error)
    {
        if (error == ErrorCode.NoNode && kind == Watched.Exist)
            Set(Watched.Exist).Add(path);
        else if (error == ErrorCode.Ok)
            Set(kind == Watched.Exist ? Watched.Data : kind).Add(path);
    }

    private SortedSet<string> Set(Watched kind) => _watches[(int)kind - 1];

    private void Fired(int type, ReadOnlySpan<byte> path)
    {
        if (Set(Watched.Data).Count + Set(Watched.Exist).Count + Set(Watched.Child).Count == 0)
            return;
        string text = Encoding.UTF8.GetString(path);
        if (type != WatchEvent.ChildrenChanged)
        {
            Set(Watched.Data).Remove(text);
            Set(Watched.Exist).Remove(text);
        }
        if (type is WatchEvent.ChildrenChanged or WatchEvent.Deleted)
            Set(Watched.Child).Remove(text);
    }

    private void ForgetWatches()
    {
        foreach (var set in _watches)
            set.Clear();
    }

    /// <summary>
    /// Authenticates again and restores all watches. It uses setWatches2 only for persistent watches, because old servers do not support
    /// it.
    /// </summary>
    private void RestoreWatches()
    {
        foreach (var (scheme, proof) in _auths)
            SendAuth(scheme, proof);
        if (WatchCount == 0)
            return;
        int lists = Set(Watched.Persistent).Count + Set(Watched.Recursive).Count > 0 ? 5 : 3;
        var piece = new List<string>[lists];
        for (int i = 0; i < lists; i++)
            piece[i] = [];
        int bytes = 0;
        for (int i = 0; i < lists; i++)
        {
            foreach (string path in _watches[i])
            {
                piece[i].Add(path);
                bytes += 4 + Encoding.UTF8.GetByteCount(path);
                if (bytes < SetWatchesBytes)
                    continue;
                SendWatches(piece);
                bytes = 0;
            }
        }
        if (bytes > 0)
            SendWatches(piece);
    }

    private void SendWatches(List<string>[] piece)
    {
        RequestWriter.SetWatches(Body(), LastZxid, piece);
        foreach (var list in piece)
            list.Clear();
        int op = piece.Length == 5 ? OpCode.SetWatches2 : OpCode.SetWatches;
        RequestWriter.Frame(_connection!.Output, ReservedXid.SetWatches, op, _body.Written);
        _connection.Flush();
    }
}
