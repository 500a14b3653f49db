using System.Text.Json;
using Quorate.Client;
using Quorate.Http.Data;
using Quorate.Wire;

namespace Quorate.Http.Coordination;

/// <summary>Writes locks, queues, their requests and their items as JSON, with what is known about their clients.</summary>
internal sealed class CoordinationJson(Dictionary<string, QuorateSessionInfo> clients, DateTimeOffset now)
{
    /// <summary>A lock is reported as possibly stuck if it has waiters, and its oldest grant is at least this old.</summary>
    public const int StuckMillis = 30_000;

    public void Write(Utf8JsonWriter json, PartitionSessions partition, LockRecord one)
    {
        WriteName(json, partition, one.Kind, one.Name);
        json.WriteNumber("holders", one.Holders);
        json.WriteNumber("waiters", one.Waiters);
        json.WriteBoolean(
            "stuck",
            one is { Kind: not PrimitiveKind.Election, Waiters: > 0, Oldest: { } held } && AgeOf(held) >= StuckMillis
        );
        if (one.Kind == PrimitiveKind.Semaphore)
            json.WriteNumber("permits", one.Capacity);
        if (one.Successor.Length > 0)
            json.WriteString("successor", one.Successor);
        if (one.Oldest is null)
            return;
        json.WriteStartObject("holder");
        Write(json, partition, one.Oldest);
        json.WriteEndObject();
    }

    public void Write(Utf8JsonWriter json, PartitionSessions partition, RequestRecord request)
    {
        json.WriteString("id", EntryJson.VersionOf(request.Arrival));
        json.WriteString("name", request.Name);
        json.WriteNumber("permits", request.Permits);
        json.WriteBoolean("shared", request.IsShared);
        if (request.Token == 0)
            json.WriteNumber("place", request.Place);
        else
        {
            json.WriteString("token", EntryJson.VersionOf(request.Token));
            json.WriteString("since", InventoryJson.TimeOf(DateTimeOffset.FromUnixTimeMilliseconds(request.SinceMillis)));
            json.WriteNumber("heldSeconds", AgeOf(request) / 1000);
        }
        if (request.Session != 0)
            WriteSession(json, partition.IdOf(request.Session));
        else
        {
            json.WriteBoolean("revoked", (request.Flags & EntryFlags.Revoked) != 0);
            json.WriteNumber("releaseSeconds", request.LeaseMillis / 1000.0);
        }
    }

    public static void Write(Utf8JsonWriter json, PartitionSessions partition, QueueRecord queue)
    {
        WriteName(json, partition, queue.Kind, queue.Name);
        InventoryJson.WriteDepth(json, queue.Items, queue.DeadLetters);
        json.WriteNumber("ready", queue.Ready);
        json.WriteNumber("idleWorkers", queue.IdleWorkers);
    }

    public void Write(Utf8JsonWriter json, PartitionSessions partition, ItemRecord item)
    {
        json.WriteString("id", EntryJson.VersionOf(item.Id));
        json.WriteString("state", item.Status.ToString().ToLowerInvariant());
        json.WriteNumber("attempts", item.Attempts);
        if (item.Error.Length > 0)
            json.WriteString("error", item.Error);
        ValuePreview.Write(json, item.Start, item.Size);
        if (item.Session != 0)
            WriteSession(json, partition.IdOf(item.Session));
    }

    private void WriteSession(Utf8JsonWriter json, string id)
    {
        json.WriteString("session", id);
        if (!clients.TryGetValue(id, out var session))
            return;
        json.WriteString("client", session.ClientName);
        json.WriteString("address", session.Address);
        json.WriteBoolean("revoked", session.IsRevoked);
        json.WriteNumber("releaseSeconds", PartitionSessions.ReleaseDelayOf(session.Timeout).TotalSeconds);
    }

    private long AgeOf(RequestRecord holder) => Math.Max(0, now.ToUnixTimeMilliseconds() - holder.SinceMillis);

    private static void WriteName(Utf8JsonWriter json, PartitionSessions partition, PrimitiveKind kind, string name)
    {
        json.WriteString("group", partition.Group);
        json.WriteString("kind", KindNames.Of((QuoratePrimitiveKind)kind));
        json.WriteString("name", name);
    }
}
