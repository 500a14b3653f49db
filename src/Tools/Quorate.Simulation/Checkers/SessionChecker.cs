namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks one client's session guarantees across members: zxids and node versions never decrease, the client reads its own writes, and a
/// watch event is never lost and arrives before any reply that shows the change.
/// </summary>
internal sealed class SessionChecker(int client, int nodes)
{
    private int[] _version = new int[nodes];
    private int[] _armedAt = NeverArmed(nodes);
    private long _zxid;

    public void Replied(long zxid)
    {
        if (zxid == 0)
            return;
        if (zxid < _zxid)
            throw new BreachException("ZxidMonotone", $"client {client} saw 0x{_zxid:x} and then 0x{zxid:x}");
        _zxid = zxid;
    }

    /// <summary>Records that a reply showed this version of a node.</summary>
    public void Saw(int node, int version, bool own)
    {
        Grow(node);
        if (version < _version[node])
            throw new BreachException(
                own ? "VersionMonotone" : "ReadsAfterOwnWrites",
                $"client {client} saw version {_version[node]} of node {node} and then {version}"
            );
        if (_armedAt[node] >= 0 && version > _armedAt[node])
            throw new BreachException(
                "EventBeforeReply",
                $"client {client} watched node {node} at version {_armedAt[node]} and read version {version} before receiving the event"
            );
        _version[node] = version;
    }

    public bool IsArmed(int node) => _armedAt[node] >= 0;

    public void Armed(int node, int version) => _armedAt[node] = version;

    public void Fired(int node)
    {
        if (_armedAt[node] < 0)
            throw new BreachException("EventOnce", $"client {client} received an event for node {node}, which it does not watch");
        _armedAt[node] = -1;
    }

    /// <summary>Discards the watches of an expired session. The versions that the client has seen still apply.</summary>
    public void Expired() => Array.Fill(_armedAt, -1);

    /// <summary>Checks at the end of the run that no watch has missed a change.</summary>
    public void Check(int node, int version)
    {
        if (_armedAt[node] >= 0 && version > _armedAt[node])
            throw new BreachException(
                "EventNotLost",
                $"client {client} watched node {node} at version {_armedAt[node]} and received no event, but the node is at version "
                    + $"{version}"
            );
    }

    private void Grow(int node)
    {
        if (node < _version.Length)
            return;
        int[] armed = NeverArmed(2 * node);
        _armedAt.CopyTo(armed, 0);
        _armedAt = armed;
        Array.Resize(ref _version, 2 * node);
    }

    private static int[] NeverArmed(int nodes)
    {
        var none = new int[nodes];
        Array.Fill(none, -1);
        return none;
    }
}
