using System.Text;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Medallion.Threading.Postgres;
using Medallion.Threading.Redis;
using Npgsql;
using StackExchange.Redis;
using V3Lockpb;

namespace Quorate.Report;

internal sealed class QuorateStore(string connection, string group = "default", int clients = StoreLoad.Clients) : IStore
{
    private readonly BenchClients _clients = new(clients, _ => connection);
    private readonly QuorateMap<int, byte[]>?[] _maps = new QuorateMap<int, byte[]>?[clients];

    public string Name => "Quorate";

    public string Durability => "values and locks, synced on two of three members";

    public Task SetAsync(int client, int key) => MapOf(client).SetAsync(key, StoreLoad.Value);

    public async Task GetAsync(int client, int key) => StoreLoad.Verify(this, (await MapOf(client).GetAsync(key))?.Value.Length);

    public async Task GetLocalAsync(int client, int key) =>
        StoreLoad.Verify(this, (await MapOf(client).WithReads(ReadConsistency.Session).GetAsync(key))?.Value.Length);

    public async Task<IAsyncDisposable> LockAsync(int client) => await _clients[client].GetLock("beside").AcquireAsync();

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    /// <summary>Returns a client's own map. In a partition group, the names spread the load over the partitions.</summary>
    private QuorateMap<int, byte[]> MapOf(int client) =>
        _maps[client] ??= _clients[client].GetGroup(group).GetMap<int, byte[]>($"bench{client}");
}

internal sealed class RedisStore(ConnectionMultiplexer[] clients) : IStore
{
    public string Name => "Redis";

    public string Durability => "values and locks, synced on one server (`appendfsync always`)";

    public static async Task<RedisStore> OpenAsync(string connection) =>
        new(await Task.WhenAll(Enumerable.Range(0, StoreLoad.Clients).Select(_ => ConnectionMultiplexer.ConnectAsync(connection))));

    public Task SetAsync(int client, int key) => clients[client].GetDatabase().StringSetAsync(Key(key), StoreLoad.Value);

    public async Task GetAsync(int client, int key) =>
        StoreLoad.Verify(this, (await clients[client].GetDatabase().StringGetAsync(Key(key))).Length());

    public async Task<IAsyncDisposable> LockAsync(int client) =>
        await new RedisDistributedLock("beside", clients[client].GetDatabase()).AcquireAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    private static string Key(int key) => $"beside/{key}";
}

internal sealed class PostgresStore(NpgsqlDataSource database, string connection) : IStore
{
    public string Name => "PostgreSQL";

    public string Durability => "values, synced on one server; advisory locks are only in memory";

    public static async Task<PostgresStore> OpenAsync(string connection)
    {
        var store = new PostgresStore(NpgsqlDataSource.Create(connection), connection);
        await store.RunAsync("CREATE TABLE IF NOT EXISTS beside (key integer PRIMARY KEY, value bytea NOT NULL)");
        return store;
    }

    public Task SetAsync(int client, int key) =>
        RunAsync("INSERT INTO beside VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value", key, StoreLoad.Value);

    public async Task GetAsync(int client, int key)
    {
        await using var command = database.CreateCommand("SELECT value FROM beside WHERE key = $1");
        command.Parameters.AddWithValue(key);
        StoreLoad.Verify(this, (await command.ExecuteScalarAsync() as byte[])?.Length);
    }

    public async Task<IAsyncDisposable> LockAsync(int client) =>
        await new PostgresDistributedLock(new PostgresAdvisoryLockKey("beside", allowHashing: true), connection).AcquireAsync();

    public ValueTask DisposeAsync() => database.DisposeAsync();

    private async Task RunAsync(string text, params object[] values)
    {
        await using var command = database.CreateCommand(text);
        foreach (object value in values)
            command.Parameters.AddWithValue(value);
        await command.ExecuteNonQueryAsync();
    }
}

internal sealed class EtcdStore(string connection, int clients = StoreLoad.Clients) : IStore
{
    private readonly EtcdClient[] _clients = [.. Enumerable.Range(0, clients).Select(_ => new EtcdClient(connection))];

    /// <summary>Each client keeps one lease for all its locks, as a Quorate client keeps one session.</summary>
    private readonly LeaseGrantResponse?[] _leases = new LeaseGrantResponse?[clients];

    public string Name => "etcd";

    public string Durability => "values and locks, synced on two of three members";

    public Task SetAsync(int client, int key) =>
        _clients[client].PutAsync(new PutRequest { Key = Key(key), Value = ByteString.CopyFrom(StoreLoad.Value) });

    public Task GetAsync(int client, int key) => ReadAsync(client, new RangeRequest { Key = Key(key) });

    public Task GetLocalAsync(int client, int key) => ReadAsync(client, new RangeRequest { Key = Key(key), Serializable = true });

    public async Task<IAsyncDisposable> LockAsync(int client)
    {
        var lease = _leases[client] ??= await _clients[client].LeaseGrantAsync(new LeaseGrantRequest { TTL = 86_400 });
        var held = await _clients[client].LockAsync(new LockRequest { Name = ByteString.CopyFromUtf8("lock"), Lease = lease.ID });
        return new Held(_clients[client], held.Key);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            client.Dispose();
        return ValueTask.CompletedTask;
    }

    private static ByteString Key(int key) => ByteString.CopyFrom($"beside/{key}", Encoding.UTF8);

    private async Task ReadAsync(int client, RangeRequest request) =>
        StoreLoad.Verify(this, (await _clients[client].GetAsync(request)).Kvs.FirstOrDefault()?.Value.Length);

    private sealed class Held(EtcdClient client, ByteString key) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await client.UnlockAsync(new UnlockRequest { Key = key });
    }
}
