using System.Text;
using Quorate.Client;
using Quorate.Primitives;

namespace Quorate.Custom;

/// <summary>
/// The rows that a custom primitive sees. The primitive runs on its own thread, and loses access when the member stops waiting for it.
/// </summary>
internal sealed class CustomRowsAdapter(Rows rows) : CustomRows
{
    /// <summary>The bytes of a value that cost as much to read as one more row.</summary>
    private const int BytesPerRow = 1024;

    private readonly Lock _gate = new();
    private volatile bool _isClosed;

    public override DateTimeOffset Now { get; } =
        (rows.TestClock as Client.IClientTestClock)?.Now ?? DateTimeOffset.FromUnixTimeMilliseconds(rows.LogTimeMillis);

    public override T? Get<T>(string key)
        where T : default
    {
        byte[]? value;
        lock (_gate)
            value = RowsOrThrow().TryGet(Encoding.UTF8.GetBytes(key), out var row) ? Copy(row.Value) : null;
        return value is null ? default : CustomValues.Read<T>(value);
    }

    public override void Set<T>(string key, T value)
    {
        byte[] written = CustomValues.Write(value);
        lock (_gate)
            RowsOrThrow().SetValue(Encoding.UTF8.GetBytes(key), written);
    }

    public override void Remove(string key)
    {
        lock (_gate)
            RowsOrThrow().Delete(Encoding.UTF8.GetBytes(key));
    }

    public override IEnumerable<KeyValuePair<string, T>> Read<T>(string prefix)
    {
        byte[] first = Encoding.UTF8.GetBytes(prefix);
        byte[]? last = null;
        while (Next(first, last) is var (key, value))
        {
            last = key;
            yield return new(Encoding.UTF8.GetString(key), CustomValues.Read<T>(value));
        }
    }

    /// <summary>Waits for a current row access to finish and blocks all later ones.</summary>
    public void End()
    {
        _isClosed = true; // first, because a function that reads in a loop could otherwise keep the lock from this thread
        _gate.EnterScope().Dispose();
    }

    /// <summary>Charges and copies a value. Unlimited copies would cause garbage collections that also pause the event loop.</summary>
    private byte[] Copy(ReadOnlySpan<byte> value)
    {
        rows.Spend(value.Length / BytesPerRow);
        return value.ToArray();
    }

    private (byte[] Key, byte[] Value)? Next(byte[] prefix, byte[]? last)
    {
        lock (_gate)
        {
            var reached = RowsOrThrow();
            bool found = last is null ? reached.TryGetFrom(prefix, out var row) : reached.TryGetAfter(last, out row);
            return found && row.Key.StartsWith(prefix) ? (row.Key.ToArray(), Copy(row.Value)) : null;
        }
    }

    private Rows RowsOrThrow() =>
        _isClosed ? throw new InvalidOperationException("The rows cannot be used after the request has ended.") : rows;
}

/// <summary>Serializes the values of custom primitives in the .NET client's default format.</summary>
internal static class CustomValues
{
    private static readonly JsonValues s_json = new(new(System.Text.Json.JsonSerializerDefaults.Web));

    public static byte[] Write<T>(T value)
    {
        if (value is byte[] bytes)
            return bytes;
        var written = new ByteWriter();
        s_json.Write(value, written);
        return written.Written.ToArray();
    }

    public static T Read<T>(byte[] value) => typeof(T) == typeof(byte[]) ? (T)(object)value : s_json.Read<T>(value);

    /// <summary>Builds two JSON contracts and compiles the serializer, which can take longer than a request's time limit.</summary>
    public static void Prepare<TRequest, TAnswer>()
    {
        if (s_json.TryPrepare<Sample>())
            Read<Sample>(Write(new Sample("", [0])));
        s_json.TryPrepare<TRequest>();
        s_json.TryPrepare<TAnswer>();
    }

    private sealed record Sample(string Text, List<long> Numbers);
}
