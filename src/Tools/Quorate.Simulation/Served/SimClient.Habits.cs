using System.Globalization;
using System.Text;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Served;

/// <summary>How a common ZooKeeper client library handles a lost connection.</summary>
internal enum ClientLibraryBehavior
{
    /// <summary>The Java client restores watches with setWatches and does not retry lost requests.</summary>
    Plain,

    /// <summary>kazoo drops watches with the connection, and its recipes set them again. It also pauses longer between attempts.</summary>
    Kazoo,

    /// <summary>Curator's protected create looks for its node after a lost reply and a sync, and retries if the node is missing.</summary>
    Curator,
}

/// <summary>Library-specific reconnect behavior, and reads of locks that other clients own.</summary>
internal sealed partial class SimClient
{
    private void ForgetWatches(bool expired)
    {
        _checker.Expired();
        _watches.Forget();
        if (!expired)
            return; // pending requests fail individually with ConnectionLoss
        Array.Clear(_arming);
        Array.Clear(_lockArming);
    }

    private void WatchAgain()
    {
        if (_behavior != ClientLibraryBehavior.Kazoo || _finalNode >= 0)
            return;
        for (int node = 0; node < ServedPlan.Registers; node++)
        {
            if (!_watched[node] || _arming[node] || _checker.IsArmed(node))
                continue;
            int register = node;
            _arming[node] = true;
            Ask(RequestPurpose.Read, node, NewOperation(node, VersionedModel.Read, 1, 0), tag =>
                _client.GetData(Path(register), true, tag)
            );
        }
    }

    // After a reconnect and a sync, requests from earlier connections have taken effect or never will (sessions.md §4, §5).
    private void Find()
    {
        _finding = true;
        Ask(RequestPurpose.Sync, 0, null, tag => _client.Sync("/seq"u8, tag));
        Ask(RequestPurpose.Find, 0, null, tag => _client.GetChildren("/seq"u8, false, tag));
    }

    private void TakeFound(in ClientReply reply)
    {
        _finding = false;
        if (!reply.Ok)
            return; // retried on the next connection
        var found = new HashSet<long>();
        foreach (string name in reply.Names())
            found.Add(long.Parse(name.AsSpan(2, name.IndexOf('.', StringComparison.Ordinal) - 2), CultureInfo.InvariantCulture));
        long[] lost = [.. _lost];
        _lost.Clear();
        foreach (long number in lost)
        {
            if (found.Contains(number))
                _world.Once.Acknowledged(number, _world.NextOrder());
            else
            {
                _world.Once.AskedAgain(number);
                if (_world.Trace.Verbose)
                    Log($"asks for number {number} again");
                string name = NameOf(number);
                Ask(
                    RequestPurpose.Number,
                    0,
                    new Operation
                    {
                        Client = Number,
                        Key = number,
                        Kind = 0,
                        Called = 0,
                    },
                    tag => _client.Create(name, default, 2, tag)
                );
            }
        }
    }

    private void LookAtLock(int number)
    {
        byte[] name = Encoding.UTF8.GetBytes(LockPath(number));
        bool watch = !_lockArming[number] && !_watches.Watches(LockPath(number));
        _lockArming[number] |= watch;
        var operation = NewOperation(number, 0, watch ? 1 : 0, 0);
        Ask(RequestPurpose.Sync, number, null, tag => _client.Sync(name, tag));
        Ask(RequestPurpose.LookAtLock, number, operation, tag => _client.Exists(name, watch, tag));
    }

    private void TakeLookAtLock(int number, Operation operation, in ClientReply reply, bool unknown)
    {
        bool watched = operation.Input == 1;
        if (watched)
            _lockArming[number] = false;
        if (unknown || reply.Error is not (ErrorCode.Ok or ErrorCode.NoNode))
            return;
        string path = LockPath(number);
        var stat = reply.Ok ? reply.Stat : default;
        _watches.Shown(path, reply.Ok, stat);
        if (watched)
            _watches.Armed(path, reply.Ok, reply.Zxid);
        if (reply.Ok)
            _world.Ephemerals.SawOwner(path, Number, stat.EphemeralOwner, operation.Called);
        else
            _world.Ephemerals.SawNone(path, Number, operation.Called, _world.NextOrder());
    }
}
