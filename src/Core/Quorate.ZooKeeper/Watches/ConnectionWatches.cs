using Quorate.Primitives.Tree;
using Quorate.Runtime.Memory;

namespace Quorate.ZooKeeper;

/// <summary>Adds, removes and restores the watches that one connection owns in the <see cref="WatchTable"/> (zookeeper.md §1.7).</summary>
internal sealed class ConnectionWatches(ReplyingConnection client)
{
    private readonly WatchTable _table = client.Frontend.Watches;
    private readonly EventDispatcher _events = client.Frontend.Events;

    private ByteWriter Scratch => client.Frontend.Scratch;

    /// <summary>Adds the watch of a read. If there is no memory for it, answers the request with an error and returns false.</summary>
    public bool TryAddOneShot(int xid, ReadOnlySpan<byte> path, WatchModes modes)
    {
        if (!MayWatch(xid, path))
            return false;
#if MUTANTS
        if (Mutants.On(Mutant.WatchRegisteredLate))
        {
            _unregistered.Add((path.ToArray(), modes));
            return true;
        }
#endif
        Add(path, modes);
        return true;
    }

    /// <summary>Answers addWatch.</summary>
    public void AddPersistent(int xid, ref JuteReader r)
    {
        Scratch.Clear();
        var path = r.String(Scratch, out bool isNull);
        int mode = r.Int();
        if (isNull || r.Failed || (uint)mode > 1)
        {
            client.Reply(xid, ErrorCode.MarshallingError);
            return;
        }
        if (!MayWatch(xid, path))
            return;
        Add(path, mode == 0 ? WatchModes.Persistent : WatchModes.Recursive);
        int frame = client.BeginReply(xid);
        client.Out.JuteInt(0);
        client.EndReply(frame);
    }

    /// <summary>
    /// Answers checkWatches and removeWatches. Types 1 and 2 select one-shot watches only, 4 and 5 one persistent mode each, and 3 all
    /// (ZooKeeper 3.9: ZOOKEEPER-4471, ZOOKEEPER-4472).
    /// </summary>
    public void CheckOrRemove(int xid, int op, ref JuteReader r)
    {
        Scratch.Clear();
        var path = r.String(Scratch, out _);
        var modes = r.Int() switch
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
            client.Reply(xid, ErrorCode.MarshallingError);
            return;
        }
        if (!_events.IsBehind)
        {
            client.Reply(xid, CheckOrRemove(op, path, modes));
            return;
        }
        var answer = new LateOutcome();
        answer.SetHeader(xid, client.LastZxid);
        Defer(path, kept => answer.Error = CheckOrRemove(op, kept, modes));
        client.AwaitEvents(isForced: true);
        client.AddLongResponse(answer);
    }

    private int CheckOrRemove(int op, ReadOnlySpan<byte> path, WatchModes modes)
    {
        bool had = op == OpCode.RemoveWatches ? _table.Remove(client.Slot, path, modes) : (_table.ModesOf(client.Slot, path) & modes) != 0;
        return had ? ErrorCode.Ok : ErrorCode.NoWatcher;
    }

    private void Add(ReadOnlySpan<byte> path, WatchModes modes)
    {
        bool waits = _events.IsBehind;
        Mutants.Swap(Mutant.WatchPassesLateEvents, ref waits, false);
        if (waits)
            DeferAdd(path, modes);
        else
            _table.Add(client.Slot, path, modes);
    }

    /// <summary>This is a separate method, so that only a deferred watch allocates the closure.</summary>
    private void DeferAdd(ReadOnlySpan<byte> path, WatchModes modes) => Defer(path, kept => _table.Add(client.Slot, kept, modes));

    /// <summary>Changes a watch after the pending events. The change counts as a new watch until then.</summary>
    private void Defer(ReadOnlySpan<byte> path, Action<byte[]> change)
    {
        byte[] kept = path.ToArray();
        var memory = client.Frontend.Shares.Memory;
        long bytes = ClientMemory.WatchBytes + WatchTable.CostOf(1, kept.Length);
        memory.AddWatches(bytes);
        client.LastDeferredWatch = _events.End;
        _events.Defer(() =>
        {
            memory.AddWatches(-bytes);
            if (!client.IsClosed)
                change(kept);
        });
    }

    /// <summary>The reply to a request about a watch, whose outcome is known only after the pending events.</summary>
    private sealed class LateOutcome : LongAnswer
    {
        public int Error { get; set; }

        public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
        {
            output.HeaderFrame(Xid, Zxid, Error);
            return true;
        }
    }

    /// <summary>
    /// Answers setWatches, which restores the watches of a reconnecting client, after validating the whole body. Changes since its last
    /// zxid are sent as events before the reply, and the other watches are registered. Persistent watches never produce such events.
    /// </summary>
    public void RestoreAll(int xid, int op, JuteReader r)
    {
        Scratch.Clear();
        int lists = op == OpCode.SetWatches ? 3 : 5;
        if (!TryCountPaths(r, lists, out int paths))
        {
            client.Reply(xid, ErrorCode.MarshallingError);
            return;
        }
        if (!_table.Admits(client.Slot, paths, r.Remaining))
        {
            // Clients ignore an error here and would assume that their watches are set. Disconnected, they try another member.
            client.Reject(ClientMemory.WatchesFull);
            return;
        }
        if (paths >= LongAnswer.ManyRows)
        {
            var answer = new LongWatches(this, lists, r.Rest);
            answer.SetHeader(xid, client.LastZxid);
            client.AddLongResponse(answer);
            return;
        }
        long seen = r.Long();
        for (int list = 0; list < lists; list++)
        {
            for (int left = r.Count(4, out _); left > 0; left--)
            {
                Scratch.Clear();
                Restore(client.Out, list, r.String(Scratch, out _), seen);
            }
        }
        client.Reply(xid, ErrorCode.Ok);
    }

    /// <summary>Restores one watch, or sends the event that it missed. The lists are: data, exist, child, persistent, recursive.</summary>
    public void Restore(ByteWriter into, int list, ReadOnlySpan<byte> path, long seen)
    {
        int missed = MissedEvent(list, path, seen);
        Mutants.Swap(Mutant.MissedEventForgotten, ref missed, 0);
        if (missed != 0)
        {
            Rules.Reached(Rule.MissedEventSent);
            ZooKeeperFrontend.WriteEvent(into, missed, path, -1);
            client.Metrics.CountFrame();
            return;
        }
        var modes = list switch
        {
            0 or 1 => WatchModes.Data,
            2 => WatchModes.Child,
            3 => WatchModes.Persistent,
            _ => WatchModes.Recursive,
        };
        Add(path, modes);
    }

    /// <summary>Counts the paths in the body of setWatches. Returns false if the body is malformed.</summary>
    private static bool TryCountPaths(JuteReader r, int lists, out int paths)
    {
        paths = 0;
        r.Long();
        for (int list = 0; list < lists && r.Ok; list++)
        {
            int count = r.Count(4, out bool isNull);
            if (isNull)
                r.Fail();
            paths += count;
            for (int i = 0; i < count && r.Ok; i++)
            {
                r.Buffer(out bool isNullPath);
                if (isNullPath)
                    r.Fail();
            }
        }
        return !r.Failed;
    }

    /// <summary>Returns the event that a watch would have received after the specified zxid, or 0.</summary>
    private int MissedEvent(int list, ReadOnlySpan<byte> path, long seen)
    {
        var tree = client.Frontend.Tree;
        int node = list < 3 ? tree.Find(path) : 0;
        return list switch
        {
            0 or 2 when node == 0 => WatchEvent.Deleted,
            0 when tree.Stat(node).Mzxid > seen => WatchEvent.DataChanged,
            1 when node != 0 => WatchEvent.Created,
            2 when tree.Stat(node).Pzxid > seen => WatchEvent.ChildrenChanged,
            _ => 0,
        };
    }

    /// <summary>Checks the memory for one more watch, and answers the request with an error if there is none.</summary>
    private bool MayWatch(int xid, ReadOnlySpan<byte> path)
    {
        if (_table.Admits(client.Slot, path))
            return true;
        client.Reply(xid, ErrorCode.SystemError);
        return false;
    }

#if MUTANTS
    private readonly List<(byte[] Path, WatchModes Modes)> _unregistered = [];

    /// <summary>Registers the watches that WatchRegisteredLate has delayed until the connection's next request.</summary>
    public void RegisterLate()
    {
        foreach (var (path, modes) in _unregistered)
            Add(path, modes);
        _unregistered.Clear();
    }
#endif
}
