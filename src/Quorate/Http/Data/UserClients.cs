using Quorate.Typed;

namespace Quorate.Http.Data;

/// <summary>Keeps one client for each user that is active over HTTP (access.md §4.2).</summary>
/// <param name="connect">Creates a client that is logged in as the user.</param>
internal sealed class UserClients<TClient>(Func<User, TClient> connect, TimeProvider time) : IAsyncDisposable
    where TClient : IAsyncDisposable
{
    // Each client has a thread, and its connections count against maxClientCnxns for the member's address.
    public const int MaxClients = 16;
    public const int IdleMinutes = 2;

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];

    /// <summary>Gets the user's client, which is kept until the returned lease is disposed or the user is revoked.</summary>
    /// <param name="user">The user.</param>
    /// <param name="isInOutage">Tells whether the request waits for a partition that is down. If all do, the client can be closed.</param>
    /// <exception cref="QuorateUnavailableException">Too many other users have requests in progress.</exception>
    public Lease Rent(User user, Func<bool>? isInOutage = null)
    {
        lock (_lock)
        {
            var entry = _entries.Find(known => known.User.Name == user.Name && known.User.Secret == user.Secret) ?? Add(user);
            var request = entry.Requests.AddLast(isInOutage);
            return new Lease(entry.Client, () =>
            {
                lock (_lock)
                {
                    entry.Requests.Remove(request);
                    entry.LastUse = time.GetTimestamp();
                }
            });
        }
    }

    /// <summary>Closes idle clients, and the clients of users that were removed or have a new password.</summary>
    public void Sweep(Func<string, User?> findUser)
    {
        bool IsIdle(Entry entry) => entry.Requests.Count == 0 && time.GetElapsedTime(entry.LastUse).TotalMinutes >= IdleMinutes;
        lock (_lock)
        {
            _entries.FindAll(entry => findUser(entry.User.Name)?.Secret != entry.User.Secret || IsIdle(entry)).ForEach(Close);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_lock)
            return new(Task.WhenAll(_entries.ToArray().Select(CloseAsync)));
    }

    private Entry Add(User user)
    {
        if (_entries.Count == MaxClients)
        {
            Close(
                _entries.Where(static entry => entry.Requests.Count == 0).MinBy(static entry => entry.LastUse)
                    ?? _entries.Find(static entry => entry.Requests.All(static isInOutage => isInOutage?.Invoke() == true))
                    ?? throw new QuorateUnavailableException(
                        $"too many users have requests in progress (limit {MaxClients}); nothing was changed, so try again"
                    )
            );
        }
        _entries.Add(new Entry(user, connect(user)));
        return _entries[^1];
    }

    private void Close(Entry entry) => _ = CloseAsync(entry);

    private Task CloseAsync(Entry entry)
    {
        _entries.Remove(entry);
        return entry.Client.DisposeAsync().AsTask();
    }

    /// <summary>One request's use of a client.</summary>
    public sealed class Lease(TClient client, Action release) : IDisposable
    {
        public TClient Client => client;

        public void Dispose() => release();
    }

    private sealed class Entry(User user, TClient client)
    {
        public User User => user;
        public TClient Client => client;
        public LinkedList<Func<bool>?> Requests { get; } = [];
        public long LastUse { get; set; }
    }
}
