using System.Text.Json;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>Defines how sessions and kinds of lock are written, for the HTTP API and the command line.</summary>
internal static class SessionJson
{
    public const string LockKinds = "lock, reader-writer-lock, semaphore or election";

    public static QuoratePrimitiveKind ParseKind(string name) =>
        KindNames.All.Contains(name) && KindNames.Parse(name) is var kind && KindNames.HasHolders(kind)
            ? kind
            : throw new ArgumentException($"the kind '{name}' is not allowed; it must be {LockKinds}");

    public static void Write(Utf8JsonWriter json, QuorateSessionInfo session)
    {
        json.WriteString("id", session.Id);
        json.WriteString("group", session.Group);
        json.WriteNumber("partition", session.Partition);
        json.WriteNumber("member", session.Member);
        json.WriteNumber("timeoutSeconds", session.Timeout.TotalSeconds);
        json.WriteBoolean("revoked", session.IsRevoked);
        json.WriteString("protocol", session.Protocol);
        json.WriteString("client", session.ClientName);
        json.WriteString("user", session.User);
        json.WriteString("address", session.Address);
        WriteArray(json, "resources", session.Resources, Write);
        json.WriteBoolean("moreResources", session.HasMoreResources);
    }

    public static void Write(Utf8JsonWriter json, QuorateSessionResource resource)
    {
        json.WriteString("kind", resource.Kind);
        json.WriteString("name", resource.Name);
        if (resource.Key.Length > 0)
            json.WriteString("key", resource.Key);
        json.WriteBoolean("waiting", resource.IsWaiting);
        if (resource.Token != 0)
            json.WriteString("token", EntryJson.VersionOf(resource.Token));
    }

    public static void Write(Utf8JsonWriter json, QuorateRevocation revocation)
    {
        json.WriteString("session", revocation.SessionId);
        json.WriteNumber("releaseSeconds", revocation.ReleaseDelay.TotalSeconds);
    }

    public static void Write(Utf8JsonWriter json, SessionHolder holder)
    {
        json.WriteString("name", holder.Name);
        json.WriteString("token", EntryJson.VersionOf(holder.Token));
        json.WriteString("session", holder.SessionId);
    }

    public static void WriteArray<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<Utf8JsonWriter, T> write)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            write(json, item);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
