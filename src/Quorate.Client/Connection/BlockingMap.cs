using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// The map of strings to bytes that the adapters use. It accepts keys of any length, copies no values, and fails fast during an outage.
/// Inside <see cref="Blocking.Run"/>, its calls do not need the thread pool.
/// </summary>
internal sealed class BlockingMap
{
    /// <summary>The time after which the calls of an adapter fail, unless it is configured otherwise.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(1);

    private const int MaxKeyBytes = 1024;
    private const int KeptChars = 64;
    private readonly DataRows _rows;
    private readonly KeyFormat<string> _keys = KeyFormats.Of<string>();

    public BlockingMap(QuorateClient client, string group, string name, TimeSpan timeout)
    {
        var connected =
            client as ConnectedClient
            ?? throw new NotSupportedException(
                $"{client.GetType()} does not support synchronous calls. In tests, use QuorateInMemory.Start() instead."
            );
        _rows = (connected.GetGroup(group) as ConnectedGroup ?? connected.DefaultGroup)
            .RowsOf(PrimitiveKind.Map, name)
            .FailingFast(timeout);
    }

    /// <inheritdoc cref="IClientTestClock.Now"/>
    public DateTimeOffset? TestTime => _rows.Client.TestClock?.Now;

    /// <summary>Begins a call whose bytes start with the key. What is written after it is the value.</summary>
    public DataCall Begin(string key, out int keyLength)
    {
        ArgumentNullException.ThrowIfNull(key);
        var call = _rows.Begin();
        _keys.Write(Shorten(key), call.Bytes);
        keyLength = call.Bytes.Length;
        return call;
    }

    /// <returns>A call that holds the value until the caller recycles it, or <see langword="null"/> if there is no entry.</returns>
    public async Task<DataCall?> FindAsync(string key, CancellationToken cancellationToken)
    {
        var call = Begin(key, out _);
        call.Get(call.Bytes.Written);
        if (await _rows.RunAsync(call, DataOperation.Get, "get", cancellationToken).ConfigureAwait(false))
            return call;
        call.Recycle();
        return null;
    }

    /// <summary>Gets what <see cref="FindAsync"/> found.</summary>
    public static ReadOnlySpan<byte> ValueOf(DataCall found, out long version)
    {
        var r = new ByteReader(found.Bytes.Written);
        version = r.Int64();
        return r.Sized();
    }

    /// <summary>Reads all entries in order. One whose key is not a string is logged and left out.</summary>
    public async Task<List<Entry<string, byte[]>>> ReadAllAsync(CancellationToken cancellationToken)
    {
        var entries = new List<Entry<string, byte[]>>();
        var map = new ConnectedMap<string, byte[]>(_rows.Client, _rows, _keys, KeyRange.All);
        await foreach (var entry in map.ReadDecodedAsync(cancellationToken).ConfigureAwait(false))
            if (entry.Error is { } unreadable)
                LogSkipped(unreadable);
            else
                entries.Add(entry.Value);
        return entries;
    }

    public void LogSkipped(Exception unreadable) => _rows.Client.LogSkipped(unreadable, level: Severity.Error);

    /// <summary>Writes the key and value of a call from <see cref="Begin"/>. A time to live of 0 means forever.</summary>
    public Task<bool> SetAsync(
        DataCall call,
        int keyLength,
        long ttlMillis,
        DataCondition condition,
        CancellationToken cancellationToken
    ) => ChangeAsync(call, SetOf(call, keyLength, ttlMillis) with { Condition = condition }, "set", cancellationToken);

    /// <summary>Writes like <see cref="SetAsync"/>, and evicts other entries to keep the map within a size limit.</summary>
    /// <returns><see langword="false"/> if more entries must be evicted first. The caller then repeats the write.</returns>
    /// <exception cref="QuorateUnavailableException">The attempts since <paramref name="beganAt"/> have used up the timeout.</exception>
    public async Task<bool> TrySetBoundedAsync(
        DataCall call,
        int keyLength,
        long ttlMillis,
        long limit,
        long beganAt,
        CancellationToken cancellationToken
    )
    {
        call.Change(SetOf(call, keyLength, ttlMillis));
        call.Arguments.Int64(limit);
        bool isDone = await _rows.RunAsync(call, DataOperation.SetBounded, "set", cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isDone || BootClock.Micros() - beganAt < _rows.Timeout!.Value.TotalMicroseconds
            ? isDone
            : throw new QuorateUnavailableException($"Cannot write to {_rows}: it is still above its size limit. Retry to evict more.");
    }

    /// <summary>Restarts the time to live of this version. An entry that another writer has replaced keeps its own.</summary>
    public Task<bool> ExpireAfterAsync(string key, long version, long ttlMillis, CancellationToken cancellationToken)
    {
        var call = Begin(key, out _);
        return ChangeAsync(
            call,
            new DataChange
            {
                Action = DataAction.Expire,
                Condition = DataCondition.HasVersion,
                Version = version,
                Key = call.Bytes.Written,
                TtlMillis = ttlMillis,
            },
            "expire_after",
            cancellationToken
        );
    }

    public Task<bool> RemoveAsync(string key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        return _rows.RemoveRowAsync(_keys.BytesOf(Shorten(key)), cancellationToken);
    }

    public override string ToString() => _rows.ToString();

    private DataChange SetOf(DataCall call, int keyLength, long ttlMillis) =>
        new()
        {
            Action = DataAction.Set,
            Version = _keys.Family.Code,
            Key = call.Bytes.Written[..keyLength],
            Value = call.Bytes.Written[keyLength..],
            TtlMillis = ttlMillis,
        };

    private Task<bool> ChangeAsync(DataCall call, in DataChange change, string verb, CancellationToken cancellationToken)
    {
        call.Change(change);
        return SendAsync(call, verb, cancellationToken);
    }

    private async Task<bool> SendAsync(DataCall call, string verb, CancellationToken cancellationToken)
    {
        bool isDone = await _rows.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isDone;
    }

    /// <summary>Replaces the end of a key by a hash if the key is too long or not valid UTF-16. Other stores accept any string.</summary>
    private static string Shorten(string key)
    {
        bool isLong = key.Length > MaxKeyBytes / 3 && Encoding.UTF8.GetByteCount(key) > MaxKeyBytes;
        if (!isLong && ValidLength(key) == key.Length)
            return key;
        int kept = ValidLength(key.AsSpan(0, Math.Min(key.Length, KeptChars)));

        // Earlier releases stored long keys under the hash of their UTF-8, which cannot tell invalid characters apart.
        var hashed = isLong && kept == KeptChars ? Encoding.UTF8.GetBytes(key) : MemoryMarshal.AsBytes(key.AsSpan());
        return $"{key.AsSpan(0, kept)}... {Convert.ToHexString(SHA256.HashData(hashed))}";
    }

    /// <summary>Gets the number of characters before the first half of a surrogate pair that stands alone.</summary>
    private static int ValidLength(ReadOnlySpan<char> text)
    {
        int length = text.IndexOfAnyInRange('\uD800', '\uDFFF');
        if (length < 0)
            return text.Length;
        while (Rune.DecodeFromUtf16(text[length..], out _, out int used) == System.Buffers.OperationStatus.Done)
            length += used;
        return length;
    }
}
