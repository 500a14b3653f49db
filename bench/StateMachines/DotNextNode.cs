using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace StateMachines;

/// <summary>Uses dotNext's TCP transport and write-ahead log, with binary commands and a dictionary that is read without a lock.</summary>
internal sealed class DotNextNode(IRaftCluster cluster, DotNextNode.Store store) : Node
{
    protected override bool IsLeader => !cluster.LeadershipToken.IsCancellationRequested;

    public static async Task<Node> StartAsync(int index, int[] ports, string directory, bool isTuned)
    {
        var configuration = new RaftCluster.TcpConfiguration(new(IPAddress.Loopback, ports[index]))
        {
            ColdStart = false,
            ConfigurationStorage = null,
            IsLeaderLeaseEnabled = isTuned,
        };
        var members = (
            (InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!
        ).CreateInitialConfigurationBuilder();
        foreach (int port in ports)
            members.Add(new IPEndPoint(IPAddress.Loopback, port));
        members.Build();

        var store = new Store(Directory.CreateDirectory(Path.Join(directory, "snapshots")));
        await store.RestoreAsync(CancellationToken.None);
        var cluster = new RaftCluster(configuration)
        {
            AuditTrail = new WriteAheadLog(LogOptions(Path.Join(directory, "log"), isTuned), store),
        };
        await cluster.StartAsync(CancellationToken.None);
        return new DotNextNode(cluster, store);
    }

    protected override async ValueTask PutAsync(int key, string value)
    {
        byte[] command = new byte[sizeof(int) + Encoding.UTF8.GetByteCount(value)];
        BitConverter.TryWriteBytes(command, key);
        Encoding.UTF8.GetBytes(value, command.AsSpan(sizeof(int)));
        await cluster.ReplicateAsync(new ReadOnlyMemory<byte>(command));
    }

    protected override string Query() => store.Values[0];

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
