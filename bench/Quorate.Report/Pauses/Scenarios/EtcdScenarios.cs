using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Quorate.Report.Pauses;

/// <summary>The counterparts in etcd of the scenarios for maps and locks.</summary>
internal static class EtcdScenarios
{
    /// <summary>The leases are not renewed, so they must outlast the setup. A new leader restarts their time to live.</summary>
    private const int LeaseSeconds = 30;

    public static async Task BatchAsync(Trial trial, int count, int entries)
    {
        using var writer = Connect(await trial.FollowerAsync());
        GrpcChannel[] channels = [.. Enumerable.Range(0, count).Select(i => Connect(trial.ServerOf(i)))];
        try
        {
            var watchers = await trial.PrepareAsync(count, i => WatchAsync(channels[i], "watched", trial.Cancelled));
            await trial.MeasureAsync(async () =>
            {
                var received = Task.WhenAll(watchers.Select(watcher => ReceiveAsync(watcher, entries)));
                await PutAsync(writer, Enumerable.Range(0, entries).Select(static i => $"watched/key{i}"), lease: 0);
                await received;
            });
        }
        finally
        {
            Array.ForEach(channels, static channel => channel.Dispose());
        }
    }

    public static async Task ExpireLeasesAsync(Trial trial, int leases, int keys)
    {
        using var owners = Connect(trial.ServerOf(await trial.LeaderAsync()));
        await trial.PrepareAsync(leases, async owner =>
        {
            var lease = await new Lease.LeaseClient(owners).LeaseGrantAsync(new() { TTL = LeaseSeconds });
            return await PutAsync(owners, Enumerable.Range(0, keys).Select(i => $"leased/{owner}-{i}"), lease.ID);
        });
        await trial.MeasureExpiryAsync([owners], async () =>
        {
            using var observer = Connect(trial.Survivors[0]);
            SessionScenarios.CheckNoneExpired(await CountLeasesAsync(observer), leases);
            await trial.UntilAsync(async () => await CountLeasesAsync(observer) == 0);
            var range = new RangeRequest
            {
                Key = FirstKey("leased"),
                RangeEnd = EndKey("leased"),
                CountOnly = true,
            };
            await trial.UntilAsync(async () => (await new KV.KVClient(observer).RangeAsync(range)).Count == 0);
        });
    }

    private static GrpcChannel Connect(Address server) => GrpcChannel.ForAddress($"http://{server}");

    private static ByteString FirstKey(string folder) => ByteString.CopyFromUtf8(folder + '/');

    private static ByteString EndKey(string folder) => ByteString.CopyFromUtf8(folder + (char)('/' + 1));

    /// <summary>Counts the leases. Polling the number of keys instead would itself delay the server.</summary>
    private static async Task<int> CountLeasesAsync(GrpcChannel channel) =>
        (await new Lease.LeaseClient(channel).LeaseLeasesAsync(new())).Leases.Count;

    private static async Task<TxnResponse> PutAsync(GrpcChannel channel, IEnumerable<string> keys, long lease)
    {
        var value = ByteString.CopyFrom(new byte[WatchScenarios.ValueBytes]);
        var puts = keys.Select(key => new PutRequest
        {
            Key = ByteString.CopyFromUtf8(key),
            Value = value,
            Lease = lease,
        });
        return await new KV.KVClient(channel).TxnAsync(
            new() { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } }
        );
    }

    private static async Task<IAsyncStreamReader<WatchResponse>> WatchAsync(GrpcChannel channel, string folder, CancellationToken cancelled)
    {
        var call = new Watch.WatchClient(channel).Watch(cancellationToken: cancelled); // it ends with its channel
        await call.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = FirstKey(folder), RangeEnd = EndKey(folder) },
            },
            cancelled
        );
        return await call.ResponseStream.MoveNext(cancelled) && call.ResponseStream.Current.Created
            ? call.ResponseStream
            : throw new InvalidDataException("etcd did not confirm a watch");
    }

    private static async Task ReceiveAsync(IAsyncStreamReader<WatchResponse> watcher, int events)
    {
        for (int received = 0; received < events; received += watcher.Current.Events.Count)
            if (!await watcher.MoveNext() || watcher.Current.Canceled)
                throw new InvalidDataException($"etcd ended a watch after {received} of {events} events");
    }
}
