using System.Diagnostics;
using System.Security.Cryptography;
using System.Threading.Channels;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;

namespace Quorate.Direct;

/// <summary>Provides a <see cref="PbftClient"/> with a clock, signatures and connections. It runs one call at a time.</summary>
internal sealed class DirectExchange : IAsyncDisposable
{
    /// <summary>
    /// The replies of all members, and null for a timeout. Blocked writers take turns, so a member that floods the client can neither
    /// starve the others nor use up memory.
    /// </summary>
    private readonly Channel<(Signer From, Reply Reply)?> _inbox = Channel.CreateBounded<(Signer, Reply)?>(1);
    private readonly Outbox _outbox = new();
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly ClientKeys _keys;
    private readonly PbftClient _core;
    private readonly MemberConnection[] _connections;

    public DirectExchange(KeyedGroup group, MemberKey key, Address[] servers, QuorateDirectClientOptions options)
    {
        _keys = new ClientKeys(group, key);
        var settings = new PbftClientOptions
        {
            FastReads = group.Rules.FastReads,
            TagsReads = true,
            MaxTimeoutMicros = 16 * Limits.PbftTimeoutMicros,
        };

        // The clock advances faster than sequence numbers, so a later client with the same key starts above all that were used.
        _core = new PbftClient(key.Public, group.LatestElectorate, DateTime.UtcNow.Ticks, settings);
        _connections = Array.ConvertAll(servers, server => new MemberConnection(server, group, options, _inbox.Writer));
    }

    /// <summary>Gets whether the request of the last call may have reached a member.</summary>
    public bool WasSent { get; private set; }

    public bool WasFastRead => _core.WasFastRead;

    private Instant Now => new((long)Stopwatch.GetElapsedTime(_began).TotalMicroseconds, 0);

    public string DescribeConnections() => string.Join("; ", _connections.AsEnumerable());

    /// <summary>Sends an operation, and repeats it until enough members have returned the same answer.</summary>
    public async Task<DirectAnswer> CallAsync(byte[] operation, CancellationToken cancellation)
    {
        using var timer = new Timer(_ => _inbox.Writer.TryWrite(null)); // if the inbox is full, the loop runs anyway
        try
        {
            cancellation.ThrowIfCancellationRequested();
            long nonce = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
            _core.Submit(Now, nonce, operation, _outbox, reads: (DirectKind)operation[0] == DirectKind.Read);
            while (true)
            {
                if (ProcessOutbox() is { } answer)
                    return answer;
                if (_core.IsBehind)
                    throw new QuorateConfigurationException(DirectChannel.OutdatedKeys);
                timer.Change(1 + (Math.Max(0, _core.NextWake - Now.Micros) / Instant.MicrosPerMilli), Timeout.Infinite);

                // A party in transit can add the requests of other clients to a connection, and the member answers those too.
                if (
                    await _inbox.Reader.ReadAsync(cancellation).ConfigureAwait(false) is var (from, reply)
                    && reply.Client == _core.Addressee
                )
                    _core.Receive(Now, from, reply, _outbox);
                _core.Wake(Now, _outbox);
            }
        }
        finally
        {
            _core.Abandon();
            WasSent = false;
            foreach (var connection in _connections)
                WasSent |= connection.Withdraw();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_connections.Select(static connection => connection.DisposeAsync().AsTask())).ConfigureAwait(false);
        _keys.Dispose();
    }

    private DirectAnswer? ProcessOutbox()
    {
        DirectAnswer? answer = null;
        PbftMessage? request = null; // the core sends the same to every member
        foreach (ref readonly var action in _outbox.Actions)
        {
            if (action.Kind == OutboxActionKind.Answer)
                answer = DirectAnswer.Read(action.Result.Span.ToArray());
            else if (action.Kind == OutboxActionKind.Send)
                request = (PbftMessage)action.Message!;
        }
        _outbox.Clear();
        if (request is not null)
            foreach (var connection in _connections)
                connection.Send(_keys.Sign(request));
        return answer;
    }
}
