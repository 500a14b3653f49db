using Quorate.Primitives;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Starts a lookup of the key family for each write to a map that has no entries in this partition (keys.md §8).</summary>
internal sealed class FirstWrites(RowStore own, ISessions sessions, ICluster cluster)
{
    /// <summary>The number of lookups for one command. Each one reads every replica of the group, at every member.</summary>
    private const int MaxLookups = 100;

    /// <summary>How long a lookup that has passed also covers further writes, so that a map that is often empty needs few.</summary>
    private const long ReuseMicros = 100_000;

    /// <summary>The map that was last found to have entries. Further writes to it pass in the same turn without a search.</summary>
    private readonly ByteWriter _filledName = new(64);
    private (long Micros, PrimitiveKind Kind) _filled;
    private FamilyLookup? _last;

    /// <summary>Gets the number of lookups that the last command has started.</summary>
    public int Started { get; private set; }

    /// <summary>Gets the lookups that a command and its parts need and that have not passed yet, or null if there are none.</summary>
    public List<FamilyLookup>? Check(in ClientRequest request)
    {
        List<FamilyLookup>? lookups = null;
        Started = 0;
        var parts = request.Parts();
        for (int left = parts.Int32(); left > 0 && parts.Ok && Started < MaxLookups; left--)
            Check(ClientRequest.ReadPart(ref parts), ref lookups);
        Check(request, ref lookups);
        return lookups;
    }

    private static KeyFamily FamilyOf(in ClientRequest request)
    {
        if (request.Kind is not (PrimitiveKind.Map or PrimitiveKind.CounterMap) || request.Operation is not { } operation)
            return default;
        var r = new ByteReader(request.Arguments);
        if (operation.Code == (byte)ExportOperation.Load)
            return KeyFamily.From(r.Int64()) is var loaded && r.Int32() > 0 ? loaded : default;
        if (!operation.Has(OperationTraits.HasChanges))
            return default;
        FenceMark.Read(ref r);
        for (int left = r.Int32(); left > 0 && r.Ok; left--)
            if (DataChange.Read(ref r) is { Action: DataAction.Set or DataAction.Add, Family: { IsKnown: true } family } && r.Ok)
                return family;
        return default;
    }

    private void Check(in ClientRequest request, ref List<FamilyLookup>? lookups)
    {
        var family = FamilyOf(request);
        if (!family.IsKnown || !IsEmpty(request.Kind, request.Name))
            return;
        if (_last is null || !Covers(_last, request, family))
        {
            _last = cluster.Families?.Begin(sessions, request.Kind, request.Name, family);
            Started++;
        }
        if (_last is { HasPassed: false })
            (lookups ??= []).Add(_last);
    }

    private bool IsEmpty(PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        var write = (sessions.Now.Micros, kind);
        if ((write == _filled && name.SequenceEqual(_filledName.Written)) || !RowKeys.IsName(name))
            return false;
        if (!own.RowsOf(kind, name).TryGetFrom([], out _))
            return true;
        _filled = write;
        _filledName.Clear();
        _filledName.Bytes(name);
        return false;
    }

    /// <summary>Determines whether a lookup can decide a write. An earlier turn's conflict may precede a deletion.</summary>
    private bool Covers(FamilyLookup lookup, in ClientRequest request, KeyFamily family) =>
        sessions.Now.Micros - lookup.StartMicros <= (lookup.HasPassed ? ReuseMicros : 0)
        && (lookup.Question.Kind, lookup.Question.Family) == (request.Kind, family)
        && request.Name.SequenceEqual(lookup.Question.Name);
}
