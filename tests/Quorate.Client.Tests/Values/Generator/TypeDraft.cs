using System.Globalization;

namespace Quorate.TestKit.Values;

/// <summary>Draws a type, a value and a change from a seed, and writes them as C#.</summary>
internal sealed class TypeDraft
{
    private static readonly string[] s_names = ["Amount", "Owner", "Region", "Total", "Window"];

    /// <summary>The ways in which the root holds the changed type: the declared type, a value, and the path to the item.</summary>
    private static readonly (string Type, string Value, string Path)[] s_holders =
    [
        ("Item", "Item.Create()", "Held"),
        ("List<Item>", "[Item.Create()]", "Held[0]"),
        ("Dictionary<string, Item>", "new() { [\"key\"] = Item.Create() }", "Held[\"key\"]"),
    ];

    private readonly Random _random;
    private readonly List<Member> _before;
    private readonly List<Member> _after;
    private readonly (string Type, string Value, string Path)? _holder;

    public TypeDraft(int seed, MemberKind[] kinds, (MemberKind From, MemberKind To)? retyping = null)
    {
        (Seed, _random) = (seed, new(seed));
        Change = retyping is null ? (Change)(seed % Enum.GetValues<Change>().Length) : Change.Retype;
        IsRecord = Change != Change.AddView && _random.Next(2) == 0;
        _holder = _random.Next(2) == 0 ? null : Draw(s_holders);
        _before = [.. s_names.Take(_random.Next(2, 5)).Select(name => new Member(name, Draw(kinds), _random.Next(1, 100)))];
        int index = _random.Next(_before.Count);
        (Old, New) = DrawChange(_before[index], retyping);
        _before[index] = Old ?? _before[index];
        _after = [.. _before.Select(member => member == Old && Change != Change.AddView ? New : member).OfType<Member>()];
        if (Change is Change.AddOptional or Change.AddRequired or Change.AddView)
            _after.Add(New!);
        else if (Change == Change.Reorder)
            _after.Reverse();
        else if (Change == Change.InsertEnumValue)
            _after = _after.ConvertAll(static one =>
                one.Kind == MemberKind.Color ? one with { Kind = MemberKind.ColorWithInsertedValue } : one
            );
    }

    public int Seed { get; }

    public Change Change { get; }

    /// <summary>Gets whether the changed type is a positional record. Otherwise, it is a class with settable properties.</summary>
    public bool IsRecord { get; }

    /// <summary>Gets whether the changed type is the root. Otherwise, the root holds it, directly or in a collection.</summary>
    public bool IsRoot => _holder is null;

    /// <summary>Gets the member that the change concerns, or null if it only adds one.</summary>
    public Member? Old { get; }

    /// <summary>Gets that member after the change, or the added one, or null if it was removed.</summary>
    public Member? New { get; }

    /// <summary>Gets the members before the change.</summary>
    public IReadOnlyList<Member> Members => _before;

    /// <summary>Returns the declarations of one release. The root type is named <c>Value</c>.</summary>
    public string SourceOf(bool isAfter, string rootInterface)
    {
        var members = isAfter ? _after : _before;
        string bases = rootInterface is "" ? "" : $" : {rootInterface}";
        var declarations = members.SelectMany(static member => member.Kind.Declarations.Split('\n')).Where(static line => line is not "");
        string root = _holder is var (type, value, path)
            ? $"public sealed record Value(int Number, {type} Held){bases} {{ public static Value Create() => new(1, {value}); "
                + $"public string Observe() => Seen.Of(() => {path}.Observe()); }}\n{Declare("Item", "", isAfter)}"
            : Declare("Value", bases, isAfter);
        return string.Join('\n', declarations.Distinct().Append(root));
    }

    public override string ToString() =>
        $"seed {Seed}, {Change} ({Old} -> {New}) in a {(IsRecord ? "record" : "class")} with {string.Join(", ", _before)}";

    private T Draw<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private (Member? Old, Member? New) DrawChange(Member drawn, (MemberKind, MemberKind)? retyping)
    {
        var (from, to) = retyping ?? Draw(MemberKind.Retypings);
        return Change switch
        {
            Change.AddOptional => (null, new("Added", MemberKind.Number, 7)),
            Change.AddRequired => (null, new("Added", Draw([MemberKind.Text, MemberKind.Number]), 0)),
            Change.AddView => (drawn with { Kind = MemberKind.Numbers }, new("Added", MemberKind.View, 0)),
            Change.Remove => (drawn, null),
            Change.Rename => (drawn, drawn with { Name = "Renamed" }),
            Change.Retype => (drawn with { Kind = from }, drawn with { Kind = to }),
            Change.InsertEnumValue => (drawn with { Kind = MemberKind.Color }, drawn with { Kind = MemberKind.ColorWithInsertedValue }),
            _ => (drawn, drawn),
        };
    }

    private string Declare(string name, string bases, bool isAfter)
    {
        var members = isAfter ? _after : _before;
        string values = string.Join(", ", _before.Select(one => IsRecord ? one.Value : $"{one.Name} = {one.Value}"));
        string create =
            isAfter ? "throw new NotSupportedException()"
            : IsRecord ? $"new({values})"
            : $"new() {{ {values} }}";
        string methods = $"public static {name} Create() => {create}; public string Observe() => {ObservationOf(isAfter)};";
        if (IsRecord)
            return $"public sealed record {name}({string.Join(", ", members.Select(one => $"{one.Kind.Type} {one.Name}{InitializerOf(one)}"))})"
                + $"{bases} {{ {methods} }}";
        var properties = members.Select(one =>
            $"public {one.Kind.Type} {one.Name} {{ get; set; }}{(InitializerOf(one) is not "" and var start ? start + ";" : "")}"
        );
        string constructor = Change == Change.AddView && isAfter ? $"public {name}() => Added = new({Old!.Name});" : "";
        return $"public sealed class {name}{bases} {{ {string.Join(' ', properties)} {constructor} {methods} }}";
    }

    private string InitializerOf(Member member) =>
        Change == Change.AddOptional && member == New ? $" = {member.Value}"
        : Change == Change.AddView && member == Old ? " = []"
        : "";

    /// <summary>The old type computes what the new one should show for an added member, so that the two observations are equal.</summary>
    private string ObservationOf(bool isAfter)
    {
        var kept = _before
            .Where(member => Change != Change.Remove || member != Old)
            .Select(member => (isAfter && member == Old && Change != Change.AddView ? New! : member).Observation);
        string added = Change switch
        {
            Change.AddOptional or Change.AddRequired or Change.AddView when isAfter => New!.Observation,
            Change.AddOptional => $"\"{New!.Value}\"",
            Change.AddRequired => $"Seen.Of(() => default({New!.Kind.Type}))",
            Change.AddView => $"Seen.Of(() => {Old!.Name}.Sum())",
            _ => "\"\"",
        };
        return $"string.Join(\" | \", {string.Join(", ", kept.Append(added))})";
    }

    internal sealed record Member(string Name, MemberKind Kind, int Number)
    {
        public string Value => Kind.Value.Replace("#", Number.ToString(CultureInfo.InvariantCulture));

        public string Observation => $"Seen.Of(() => {{ var x = {Name}; return {Kind.Observation}; }})";

        public override string ToString() => $"{Name}: {Kind.Name}";
    }
}
