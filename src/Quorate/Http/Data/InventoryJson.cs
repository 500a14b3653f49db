using System.Globalization;
using System.Text.Json;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>Writes primitives, lock requests and work items as JSON, for HTTP and for the command line.</summary>
internal static class InventoryJson
{
    public static string TimeOf(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    public static string SessionOf(long session) => string.Create(CultureInfo.InvariantCulture, $"0x{session:x}");

    public static void Write(Utf8JsonWriter json, PrimitiveInfo primitive)
    {
        json.WriteString("kind", KindNames.Of(primitive.Kind));
        json.WriteString("name", primitive.Name);
        json.WriteNumber("count", primitive.Count);
        json.WriteNumber("bytes", primitive.Bytes);
    }

    public static void Write(Utf8JsonWriter json, LockRequestInfo request)
    {
        json.WriteString("name", request.Name);
        json.WriteBoolean("held", request.IsHeld);
        if (request.Token is { } token)
            json.WriteString("token", EntryJson.VersionOf(token));
        if (request.Since is { } since)
            json.WriteString("since", TimeOf(since));
        if (request.SessionId is { } session)
            json.WriteString("session", SessionOf(session));
        else
            json.WriteBoolean("lease", true);
        json.WriteNumber("partition", request.Partition);
        if (request.IsShared)
            json.WriteBoolean("shared", true);
    }

    public static void Write(Utf8JsonWriter json, WorkItemInfo<byte[]> item)
    {
        json.WriteString("id", EntryJson.VersionOf(item.Id));
        json.WriteString("state", item.State.ToString().ToLowerInvariant());
        json.WriteNumber("attempts", item.Attempts);
        JsonText.WriteValue(json, item.Value);
        if (item.LastError is { } error)
            json.WriteString("error", error);
    }

    public static void WriteDepth(Utf8JsonWriter json, long items, long deadLetters)
    {
        json.WriteNumber("count", items);
        json.WriteNumber("deadLetters", deadLetters);
    }
}
