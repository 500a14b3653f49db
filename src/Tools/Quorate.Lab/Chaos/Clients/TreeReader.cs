using System.Globalization;
using System.Text;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>Reads a subtree from one member after a sync, and starts over if the connection is lost.</summary>
internal sealed class TreeReader(ChaosWorkload world, string server, string root)
    : WorkloadClient(
        world,
        new ClientOptions
        {
            Servers = [server],
            SessionTimeoutMillis = 15_000,
            LongestPauseMillis = 100,
        }
    )
{
    private const int Max = 400;
    private readonly Stack<string> _wanted = new();
    private readonly Dictionary<long, (string Path, bool Children)> _asked = [];
    private readonly TaskCompletionSource<SortedDictionary<string, string>> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SortedDictionary<string, string> _tree = new(StringComparer.Ordinal);
    private bool _synced;
    private long _tag;

    /// <summary>Gets the result: each path with its stat and data, except that nodes below /seq have only their path.</summary>
    public Task<SortedDictionary<string, string>> Done => _done.Task;

    public override long Act(long now)
    {
        while (_synced && _asked.Count < Max && _wanted.TryPop(out string? path))
        {
            byte[] name = Encoding.UTF8.GetBytes(path);
            _asked.Add(++_tag, (path, false));
            Client.GetData(name, false, _tag);
            _asked.Add(++_tag, (path, true));
            Client.GetChildren(name, false, _tag);
        }
        return Instant.Never;
    }

    public override void OnState(ZooKeeperClient client, ClientState state)
    {
        if (state != ClientState.Connected)
            return;
        _asked.Clear();
        _wanted.Clear();
        _tree = new SortedDictionary<string, string>(StringComparer.Ordinal);
        _synced = false;
        _wanted.Push(root);
        client.Sync("/"u8, ++_tag);
        _asked.Add(_tag, ("", false));
    }

    public override void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (!_asked.Remove(reply.Tag, out var asked) || reply.Error is ErrorCode.ConnectionLoss or ErrorCode.SessionExpired)
            return;
        if (!reply.Ok && asked.Path.Length > 0 && reply.Error != ErrorCode.NoNode)
            client.Drop(); // rejected: start over
        else if (asked.Path.Length == 0)
            _synced = true;
        else if (reply.Ok && asked.Children)
            TakeChildren(asked.Path, reply.Names());
        else if (reply.Ok)
            _tree[asked.Path] = Format(reply.Stat, reply.Data);
        if (!_synced || _asked.Count > 0 || _wanted.Count > 0)
            return;
        _done.TrySetResult(_tree);
        Leave(orderly: true);
    }

    /// <summary>Parses the version and value of a register from the output of <see cref="Format"/>.</summary>
    public static (int Version, long Value) RegisterIn(string text)
    {
        string[] words = text.Split(' ');
        return (
            int.Parse(words[0], CultureInfo.InvariantCulture),
            words[^1].Length == 16 ? BitConverter.ToInt64(Convert.FromHexString(words[^1])) : 0
        );
    }

    private static string Format(in WireStat s, ReadOnlySpan<byte> data) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{s.Version} {s.Cversion} {s.Aversion} {s.Czxid:x} {s.Mzxid:x} {s.Pzxid:x} {s.Ctime} {s.Mtime} {s.EphemeralOwner:x} {s.NumChildren} {Convert.ToHexString(data)}"
        );

    private void TakeChildren(string path, string[] names)
    {
        bool namesOnly = path.StartsWith(ChaosWorkload.Root + "/seq/", StringComparison.Ordinal);
        foreach (string name in names)
        {
            if (namesOnly)
                _tree[path + "/" + name] = "";
            else
                _wanted.Push(path + "/" + name);
        }
    }
}
