using System.Text;
using Quorate.Primitives;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>An entry of the map. The version of an absent entry is 0.</summary>
internal sealed record MapEntry(string Key, string Value, long Version);

/// <summary>Encodes the requests for the one map that a lesson uses, whose keys and values are strings.</summary>
internal static class LessonMap
{
    public static readonly byte[] Name = "data"u8.ToArray();

    public static byte[] BytesOf(string text) => Encoding.UTF8.GetBytes(text);

    public static MapChange Set(string key, string value) => new(DataAction.Set, BytesOf(key), BytesOf(value));

    /// <summary>Returns the condition that an entry is still as it was read.</summary>
    public static MapChange Check(MapEntry read) =>
        new(DataAction.Check, BytesOf(read.Key), [], read.Version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion, read.Version);

    /// <summary>Decodes the answer to <see cref="DataOperation.Get"/>.</summary>
    public static MapEntry EntryOf(string key, CallResult answer)
    {
        if (!answer.IsDone)
            return new MapEntry(key, Runs.Field.None, 0);
        var reader = new ByteReader(answer.Rest);
        long version = reader.Int64();
        return new MapEntry(key, Encoding.UTF8.GetString(reader.Sized()), version);
    }

    /// <summary>Lists the entries that a replica has applied.</summary>
    public static List<MapEntry> EntriesIn(RowStore store)
    {
        var entries = new List<MapEntry>();
        var rows = store.RowsOf(PrimitiveKind.Map, Name);
        for (bool exists = rows.TryGetFrom([], out var row); exists; exists = rows.TryGetAfter(row.Key, out row))
            entries.Add(new MapEntry(Encoding.UTF8.GetString(row.Key), Encoding.UTF8.GetString(row.Value), row.Version));
        return entries;
    }

    /// <summary>Writes the entries with which a run begins into the root partition.</summary>
    public static void Load(SimulatedCluster simulation, params MapChange[] entries)
    {
        var loader = new ScriptedCaller(simulation.Fabric, simulation.Addresses, SimulatedCluster.NewClock(), "loader", 1);
        var result = loader.Change(0, Name, entries);
        loader.WakeSoon();
        simulation.SetUpUntil(() => result.IsDone);
        loader.Close();
        simulation.SetUpUntil(() => loader.CoreOf(0).IsClosed);
    }
}
