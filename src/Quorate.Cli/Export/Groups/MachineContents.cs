using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Quorate.Client;
using Quorate.Client.StateMachines;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>Checks whether the exported parts of one state machine fit together, so that a copy can open them.</summary>
internal sealed class MachineContents(string name)
{
    private readonly HashSet<string> _pieces = [];
    private long _last;

    /// <summary>The last run of consecutive records.</summary>
    private (long First, long Last) _records;

    public string Name => name;

    public PrimitiveHeading CatalogPart => new(PrimitiveKind.Variable, name + MachineStore.Suffix + MachineStore.ReserveSuffix);

    public PrimitiveHeading LogPart => new(PrimitiveKind.Log, name + MachineStore.Suffix);

    /// <summary>Gets the parts in the order of reading: a listed snapshot has its pieces, and the log has its checkpoint.</summary>
    public PrimitiveHeading[] Parts => [CatalogPart, LogPart with { Kind = PrimitiveKind.Map }, LogPart];

    public byte[]? CatalogBytes { get; private set; }

    /// <summary>Returns the machine that a primitive of a partition group is a part of, or null.</summary>
    public static string? OwnerOf(PrimitiveHeading part) => MachineStore.OwnerOf(KindNames.KindOf(part.Kind, false), part.Name);

    /// <summary>Determines whether a name selects a primitive. That of a machine, or of one of its parts, selects all its parts.</summary>
    public static bool Selects(string given, string primitive) =>
        given == primitive || MachineStore.OwnerOf(primitive) == (MachineStore.OwnerOf(given) ?? given);

    public void Add(PrimitiveHeading part, ExportEntry entry)
    {
        if (part.Kind == PrimitiveKind.Variable)
            CatalogBytes = entry.Value;
        else if (part.Kind == PrimitiveKind.Map)
            _pieces.Add(Encoding.UTF8.GetString(entry.Key));
        else if (entry.Key is [0])
            _last = new ByteReader(entry.Value).Int64();
        else
        {
            long position = BinaryPrimitives.ReadInt64BigEndian(entry.Key.AsSpan(1));
            _records = (_records.Last > 0 && position == _records.Last + 1 ? _records.First : position, position);
        }
    }

    /// <summary>Returns why no copy could open the machine, or null if it is complete.</summary>
    public string? FindFault()
    {
        if (_last == 0 || _records.Last != _last)
            return "its log is missing or incomplete";
        try
        {
            var catalog = Catalog.Parse(CatalogBytes);
            bool hasStart =
                (catalog.AllowsInitialState && _records.First == 1)
                || catalog.Snapshots.Any(one => one.Position >= catalog.ValidFrom && Has(one));
            return hasStart && catalog.Position <= _last ? null : "it has no snapshot that fits its log";
        }
        catch (JsonException damaged)
        {
            return $"its catalog is damaged ({damaged.Message})";
        }
    }

    public override string ToString() => $"the state machine \"{name}\"";

    private bool Has(StateMachineSnapshot snapshot) =>
        snapshot.Position >= _records.First && MachineStore.KeysOf(name, snapshot).All(_pieces.Contains);
}
