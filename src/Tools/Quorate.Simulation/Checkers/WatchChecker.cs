using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks one client's watches by zxid (sessions.md §7.5). EventOnce: every event has an active watch. EventBeforeReply: after a watch is
/// set, its event arrives before any reply that shows the change. EventNotEarly: a read after an event shows the change. EventInOrder: an
/// event with a zxid arrives after all replies with lower zxids and before all replies that reflect it.
/// </summary>
internal sealed class WatchChecker(int client)
{
    private readonly SortedDictionary<string, Watch> _data = new(StringComparer.Ordinal),
        _children = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _changed = new(StringComparer.Ordinal);
    private long _replied,
        _fired;

    /// <summary>An active watch and the state in which it was set.</summary>
    private readonly record struct Watch(long Zxid, bool Existed);

    /// <summary>The number of events that were checked.</summary>
    public long Events { get; private set; }

    public bool Watches(string path) => _data.ContainsKey(path) || _children.ContainsKey(path);

    public IReadOnlyList<string> Watched => [.. _data.Keys.Union(_children.Keys)];

    /// <summary>Records the zxid of a reply, which is 0 if the reply was lost.</summary>
    public void Replied(long zxid)
    {
        if (zxid <= 0)
            return;
        if (zxid < _fired)
            throw new BreachException(
                "EventNotEarly",
                $"client {client} received an event at 0x{_fired:x} and then an older reply at 0x{zxid:x}"
            );
        _replied = Math.Max(_replied, zxid);
    }

    /// <summary>Records a watch for data, existence and deletion, set by the reply with this zxid.</summary>
    public void Armed(string path, bool existed, long zxid) => _data.TryAdd(path, new Watch(zxid, existed));

    public void ArmedChildren(string path, long zxid) => _children.TryAdd(path, new Watch(zxid, true));

    public void Fired(int type, string path, long zxid)
    {
        Events++;
        Watch watch = default;
        bool data = type != WatchEvent.ChildrenChanged && _data.Remove(path, out watch);
        bool children = type is WatchEvent.ChildrenChanged or WatchEvent.Deleted && _children.Remove(path);
        if (!data && !children)
            throw new BreachException("EventOnce", $"client {client} received event {type} for {path}, which it does not watch");
        if (zxid > 0 && zxid <= _replied)
            throw new BreachException(
                "EventInOrder",
                $"client {client} received an event for {path} at 0x{zxid:x} after a reply at 0x{_replied:x}"
            );
        _fired = Math.Max(_fired, zxid);
        if (type is WatchEvent.Created or WatchEvent.DataChanged)
            _changed[path] = Math.Max(zxid, data ? watch.Zxid + 1 : 0);
    }

    /// <summary>Checks a reply that shows a node or its absence. If the reply sets a watch, call this before <see cref="Armed"/>.</summary>
    public void Shown(string path, bool exists, in WireStat stat)
    {
        long changed = exists ? Math.Max(stat.Czxid, stat.Mzxid) : 0;
        if (_changed.Remove(path, out long min) && exists && changed < min)
            throw new BreachException(
                "EventNotEarly",
                $"client {client} was notified that {path} changed at 0x{min:x} or later, but then read it as of 0x{changed:x}"
            );
        if (_data.TryGetValue(path, out var watch) && (exists ? changed > watch.Zxid : watch.Existed))
            throw new BreachException(
                "EventBeforeReply",
                $"client {client} has watched {path} since 0x{watch.Zxid:x} and saw "
                    + $"{(exists ? $"the change at 0x{changed:x}" : "its deletion")} before any event"
            );
        if (_children.TryGetValue(path, out var list) && (!exists || stat.Pzxid > list.Zxid))
            throw new BreachException(
                "EventBeforeReply",
                $"client {client} has watched the children of {path} since 0x{list.Zxid:x} and saw "
                    + $"{(exists ? $"the change at 0x{stat.Pzxid:x}" : "its deletion")} before any event"
            );
    }

    /// <summary>Discards all watches, because the session ended or the client drops them on disconnect, as kazoo does.</summary>
    public void Forget()
    {
        _data.Clear();
        _children.Clear();
    }
}
