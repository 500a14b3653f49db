using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Embedded;

/// <summary>Uses dotNext's TCP transport and write-ahead log, with binary commands and a dictionary that is read without a lock.</summary>
internal sealed class DotNextNode(IRaftCluster cluster, DotNextNode.Store store, bool hasLease) : Node
{
    protected override bool IsLeader => !cluster.LeadershipToken.IsCancellationRequested;

    public static Node Start(int index, string[] addresses, string directory) =>
        StartAsync(index, addresses, directory, isTuned: false).Result;

    public static Node StartTuned(int index, string[] addresses, string directory) =>
        StartAsync(index, addresses, directory, isTuned: true).Result;

    private static async Task<Node> StartAsync(int index, string[] addresses, string directory, bool isTuned)
    {
        var configuration = new RaftCluster.TcpConfiguration(IPEndPoint.Parse(addresses[index]))
        {
            ColdStart = false,
            ConfigurationStorage = null,
            IsLeaderLeaseEnabled = isTuned,
        };
        var members = (
            (InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!
        ).CreateInitialConfigurationBuilder();
        foreach (string address in addresses)
            members.Add(IPEndPoint.Parse(address));
        members.Build();

        var store = new Store(Directory.CreateDirectory(Path.Join(directory, "snapshots")));
        await store.RestoreAsync(CancellationToken.None);
        var cluster = new RaftCluster(configuration)
        {
            AuditTrail = new WriteAheadLog(LogOptions(Path.Join(directory, "log"), isTuned), store),
        };
        await cluster.StartAsync(CancellationToken.None);
        return new DotNextNode(cluster, store, isTuned);
    }

    protected override async ValueTask PutAsync(int key)
    {
        byte[] command = new byte[sizeof(int) + Encoding.UTF8.GetByteCount(Value)];
        BitConverter.TryWriteBytes(command, key);
        Encoding.UTF8.GetBytes(Value, command.AsSpan(sizeof(int)));
        await cluster.ReplicateAsync(new ReadOnlyMemory<byte>(command));
    }

    protected override async ValueTask<string> ReadLinearizableAsync(int key)
    {
        if (!hasLease || !cluster.TryGetLeaseToken(out var lease) || lease.IsCancellationRequested)
            await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong, CancellationToken.None);
        return store.Values[key];
    }

    protected override ValueTask<string> ReadLocalAsync(int key) => new(store.Values[key]);

    /// <summary>Only the leader can write, so the other processes wait for its write.</summary>
    protected override void Create(int key)
    {
        while (!store.Values.ContainsKey(key))
            if (!IsLeader || !TryCreate(key))
                Thread.Sleep(2);
    }

    protected override bool IsLeaderChange(Exception error) => error is NotLeaderException or QuorumUnreachableException;

    private bool TryCreate(int key)
    {
        try
        {
            base.Create(key);
            return true;
        }
        catch (Exception error) when (IsLeaderChange(error))
        {
            return false;
        }
    }

    private static WriteAheadLog.Options LogOptions(string location, bool isTuned) =>
        isTuned
            ? new()
            {
                Location = location,
                MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
                NoBuffering = true,
                ChunkSize = 4 << 20,
                ConcurrencyLevel = 256,
            }
            : new() { Location = location };

    internal sealed class Store(DirectoryInfo snapshots) : SimpleStateMachine(snapshots)
    {
        private const int CommandsPerSnapshot = 100_000;

        public ConcurrentDictionary<int, string> Values { get; private set; } = [];

        protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            if (!entry.IsConfiguration && entry.TryGetPayload(out var payload) && !payload.IsEmpty)
            {
                var command = payload.IsSingleSegment ? payload.FirstSpan : payload.ToArray();
                Values[BitConverter.ToInt32(command)] = Encoding.UTF8.GetString(command[sizeof(int)..]);
            }
            return new(entry.Index % CommandsPerSnapshot == 0);
        }

        protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
            writer.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(Values), null, token);

        protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
            Values = JsonSerializer.Deserialize<ConcurrentDictionary<int, string>>(
                await File.ReadAllBytesAsync(snapshotFile.FullName, token)
            )!;
    }
}
