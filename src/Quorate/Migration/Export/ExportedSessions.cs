using Quorate.Migration.Import;
using Quorate.Runtime.Sessions;

namespace Quorate.Migration.Export;

/// <summary>
/// The sessions that ZooKeeper receives. Those that cannot reconnect are included, so that their locks last until their clients have
/// noticed the loss. Quorate's ids never look like the owner of a container or TTL node: their counter is positive, and their top byte
/// is at most 254.
/// </summary>
internal sealed class ExportedSessions
{
    private readonly SortedDictionary<long, int> _timeouts = [];
    private readonly Dictionary<long, long> _replacedIds = [];

    public ExportedSessions(SessionTable table)
    {
        long unused = 0;
        foreach (var session in table.Sessions.Where(s => s != table.HoldBack).OrderBy(static s => s.Id))
        {
            long id = session.Id;
            bool isImported = session.Password == ImportedSessions.PasswordOf(id);
            if (isImported && session.IsRevoked)
            {
                // ZooKeeper derives the password from the id, so only another id keeps this client from reconnecting.
                do id = ++unused;
                while (table.Find(id) is not null);
                _replacedIds.Add(session.Id, id);
            }
            else if (isImported)
                Resumable++;
            _timeouts.Add(id, session.TimeoutMillis);
        }
    }

    public IReadOnlyDictionary<long, int> Timeouts => _timeouts;

    /// <summary>Gets the number of sessions whose passwords ZooKeeper accepts.</summary>
    public int Resumable { get; }

    /// <summary>Returns the id that a session has in the export.</summary>
    public long IdOf(long session) => _replacedIds.GetValueOrDefault(session, session);
}
