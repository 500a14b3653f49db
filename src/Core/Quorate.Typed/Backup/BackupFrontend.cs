using Quorate.Runtime;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;

namespace Quorate.Typed.Backup;

/// <summary>The frontend for clients that take a backup. It bounds what all of them cost together (backup.md §4).</summary>
internal sealed class BackupFrontend(Member member, AccessGate gate, ClientResources shares) : IFrontend
{
    public const int MaxConnections = 8;

    private readonly List<BackupConnection> _clients = [];

    /// <summary>Gets or sets the memory that frozen replicas may keep in addition to the live state.</summary>
    public long MaxBytes { get; set; } = Math.Max(member.Options.Memory.Data / 4, 16 * MemoryLimits.Mebibyte);

    public long Bytes => _clients.Count == 0 ? 0 : _clients.Sum(static client => client.Bytes);

    public bool HasClients => _clients.Count > 0;

    public PartitionReads Reads { get; } = new();

    public long NextWake => _clients.Count == 0 ? Instant.Never : _clients.Min(static client => client.NextWake);

    public IConnectionOwner? Accept(Connection connection)
    {
        var client = new BackupConnection(member, shares, this, connection);
        return client.TryAdmit(gate) ? client : null;
    }

    /// <summary>Registers an authorized client. Returns false if there are too many.</summary>
    public bool TryAdd(BackupConnection client)
    {
        if (_clients.Count == MaxConnections)
            return false;
        _clients.Add(client);
        return true;
    }

    public void Remove(BackupConnection client) => _clients.Remove(client);

    public void Poll(Instant now)
    {
        Reads.Expire(now);
        for (int i = _clients.Count - 1; i >= 0; i--)
            _clients[i].Poll(now);
        while (Bytes > MaxBytes)
        {
            _clients
                .MaxBy(static client => client.Bytes)!
                .DropCopies(
                    $"more than {MemoryLimits.Text(MaxBytes)} of data changed before the backup had read it: "
                        + "write the backup to a faster destination, or raise memoryBudget"
                );
        }
    }

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access)
    {
        // Backup clients do not receive events of the ZooKeeper tree.
    }

    public void DisconnectAll(string reason)
    {
        // A frozen state needs no leader, so its client stays connected.
    }

    public void WindowOpened()
    {
        // A backup writes nothing to the log.
    }
}
