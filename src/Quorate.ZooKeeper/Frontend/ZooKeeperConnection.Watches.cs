using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Handles watch operations and sends watch events (zookeeper.md §1.7).</summary>
internal sealed partial class ZooKeeperConnection
{
    /// <summary>Checks whether the connection's current identities may receive an event.</summary>
    internal bool MayReceiveEvent(int access) =>
        _stage == Stage.Open && (
#if MUTANTS
            Mutants.On(Mutant.EventUnfiltered) ||
#endif
            _frontend.Tree.Allows(access, TreePerms.Read, _identities));

    internal void SendEvent(ReadOnlySpan<byte> frame)
    {
        BeginTurn();
        var into = Out;
#if MUTANTS
        if (Mutants.On(Mutant.EventInsideList))
            into = _connection.Output;
        if (Mutants.On(Mutant.EventAfterReply) && HasQueued)
            into = _late;
#endif
        into.Bytes(frame);
        _sent++;
        Flush();
    }

#if MUTANTS
    private readonly ByteWriter _late = new();
    private readonly List<(byte[] Path, WatchModes Modes)> _unregistered = [];

    /// <summary>WatchRegisteredLate: a watch is registered when the connection's next request is read, not in the step that reads the node.</summary>
    private void RegisterLate()
    {
        foreach (var (path, modes) in _unregistered)
            _frontend.Watches.Add(Slot, path, modes);
        _unregistered.Clear();
    }
#endif

    /// <summary>Checks the memory for one more watch, and answers the request with an error if there is none.</summary>
    private bool MayWatch(int xid, ReadOnlySpan<byte> path)
    {
        if (_frontend.Watches.Admits(Slot, path))
            return true;
        Refuse(xid, ErrorCode.SystemError);
        return false;
    }

    private void AddWatch(int xid, ref JuteReader r)
    {
        _frontend.Scratch.Clear();
        var path = r.String(_frontend.Scratch, out bool isNull);
        int mode = r.Int();
        if (isNull || r.Failed || (uint)mode > 1)
        {
            Refuse(xid, ErrorCode.MarshallingError);
            return;
        }
        if (!MayWatch(xid, path))
            return;
        _frontend.Watches.Add(Slot, path, mode == 0 ? WatchModes.Persistent : WatchModes.Recursive);
        int frame = BeginReply(xid);
        Out.JuteInt(0);
        EndReply(frame);
    }

    /// <summary>Types 1 and 2 touch one-shots only, 4 and 5 one persistent mode each, 3 all (3.9: ZOOKEEPER-4471, ZOOKEEPER-4472).</summary>
    private void CheckWatches(int xid, int op, ref JuteReader r)
    {
        _frontend.Scratch.Clear();
        var path = r.String(_frontend.Scratch, out _);
        int type = r.Int();
        var modes = type switch
        {
            1 => WatchModes.Child,
            2 => WatchModes.Data,
            3 => WatchModes.Any,
            4 => WatchModes.Persistent,
            5 => WatchModes.Recursive,
            _ => WatchModes.None,
        };
        if (r.Failed || modes == WatchModes.None)
        {
            Refuse(xid, ErrorCode.MarshallingError);
            return;
        }
        bool had =
            op == OpCode.RemoveWatches ? _frontend.Watches.Remove(Slot, path, modes) : (_frontend.Watches.ModesOf(Slot, path) & modes) != 0;
        Refuse(xid, had ? ErrorCode.Ok : ErrorCode.NoWatcher);
    }

    /// <summary>
    /// Restores the watches of a reconnecting client, after validating the whole body. Changes since its last zxid are sent as events
    /// before the reply, and the other watches are registered. Persistent watches never produce such events.
    /// </summary>
    private void SetWatches(int xid, int op, JuteReader r)
    {
        _frontend.Scratch.Clear();
        var check = r;
        check.Long();
        int lists = op == OpCode.SetWatches ? 3 : 5,
            paths = 0;
        for (int list = 0; list < lists && check.Ok; list++)
        {
            int count = check.Count(4, out bool isNull);
            if (isNull)
                check.Fail();
            paths += count;
            for (int i = 0; i < count && check.Ok; i++)
            {
                check.Buffer(out bool noPath);
                if (noPath)
                    check.Fail();
            }
        }
        if (check.Failed)
        {
            Refuse(xid, ErrorCode.MarshallingError);
            return;
        }
        if (!_frontend.Watches.Admits(Slot, paths, r.Remaining))
        {
            // Clients ignore an error here and would believe that their watches are set. Disconnected, they try another member.
            Refuse(2, Runtime.Memory.ClientMemory.WatchesFull);
            return;
        }
        if (paths >= ManyRows)
        {
            var answer = new LongWatches(this, lists, r.Rest);
            answer.SetHeader(xid, _sessions.LastZxid);
            Begin(answer);
            return;
        }
        long seen = r.Long();
        for (int list = 0; list < lists; list++)
        {
            for (int left = r.Count(4, out _); left > 0; left--)
            {
                _frontend.Scratch.Clear();
                RestoreWatch(Out, list, r.String(_frontend.Scratch, out _), seen);
            }
        }
        Refuse(xid, ErrorCode.Ok);
    }

    /// <summary>Restores one watch, or sends the event that it missed. The lists are: data, exist, child, persistent, recursive.</summary>
    internal void RestoreWatch(ByteWriter into, int list, ReadOnlySpan<byte> path, long seen)
    {
        var tree = _frontend.Tree;
        int node = list < 3 ? tree.Find(path) : 0;
        int missed = list switch
        {
            0 => node == 0 ? WatchEvent.Deleted
            : tree.Stat(node).Mzxid > seen ? WatchEvent.DataChanged
            : 0,
            1 => node != 0 ? WatchEvent.Created : 0,
            2 => node == 0 ? WatchEvent.Deleted
            : tree.Stat(node).Pzxid > seen ? WatchEvent.ChildrenChanged
            : 0,
            _ => 0,
        };
        Mutants.Swap(Mutant.MissedEventForgotten, ref missed, 0);
        if (missed != 0)
        {
            Rules.Reached(Rule.MissedEventSent);
            ZooKeeperFrontend.WriteEvent(into, missed, path, -1);
            _sent++;
            return;
        }
        _frontend.Watches.Add(
            Slot,
            path,
            list switch
            {
                0 or 1 => WatchModes.Data,
                2 => WatchModes.Child,
                3 => WatchModes.Persistent,
                _ => WatchModes.Recursive,
            }
        );
    }
}
