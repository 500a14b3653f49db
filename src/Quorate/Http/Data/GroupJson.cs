using System.Text.Json;

namespace Quorate.Http.Data;

/// <summary>Partition groups as JSON, for HTTP and for the command.</summary>
internal static class GroupJson
{
    public static string NameOf(QuorateGroupState state) =>
        state switch
        {
            QuorateGroupState.Serving => "serving",
            QuorateGroupState.Deleting => "deleting",
            _ => "making",
        };

    public static string NameOf(QuorateReplication replication) =>
        replication == QuorateReplication.Asynchronous ? "asynchronous" : "synchronous";

    public static string NameOf(QuoratePartitionBy partitionBy) => partitionBy == QuoratePartitionBy.Key ? "key" : "name";

    /// <summary>Writes the group's properties into the current object.</summary>
    public static void Write(Utf8JsonWriter writer, QuorateGroupView group)
    {
        writer.WriteString("name", group.Name);
        writer.WriteString("state", NameOf(group.State));
        writer.WriteString("protocol", group.Protocol);
        writer.WriteString("storage", group.Storage);
        writer.WriteString("replication", NameOf(group.Replication));
        writer.WriteString("labels", group.Labels);
        writer.WriteNumber("partitions", group.Partitions);
        writer.WriteNumber("replicas", group.Replicas);
        writer.WriteStartArray("members");
        foreach (int member in group.Members)
            writer.WriteNumberValue(member);
        writer.WriteEndArray();
        writer.WriteString("trouble", group.Trouble);
        writer.WriteString("partitionBy", NameOf(group.PartitionBy));
    }

    public static void Write(Utf8JsonWriter writer, IReadOnlyList<QuorateGroupView> groups)
    {
        writer.WriteStartArray("groups");
        foreach (var group in groups)
        {
            writer.WriteStartObject();
            Write(writer, group);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }
}
