using Quorate.TestKit.Values;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

/// <summary>Lists changes inside the type of a generated member.</summary>
internal static class Redefinitions
{
    private const string Items = "string.Join(',', x)";
    private const string Populate = "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)] ";
    private const string OmitDefault = "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] ";
    private const string Sum = "public int Sum { get; set; }";
    private const string Total = "public int Total { get; set; } ";
    private const string Counts = "public Dictionary<string, int> Counts { get; set; } = [];";
    private const string OmitNull =
        "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string Note { get; set; } = null!;";

    /// <summary>Gets the changes after which a job must wait in either mode.</summary>
    public static (MemberKind From, MemberKind To)[] Renames { get; } =
    [
        (Payments("int Amount"), Payments("int Total")),
        (Payments("int Sum"), Payments("int Amount")),
        (Payments("int Sum", "\"charge\"", "\"refund\""), Payments("int Amount", "\"charge\"", "\"refund\"")),
        (Order("Amount", onProperty: Populate), Order("Total", onProperty: Populate)),
        (Order("Amount", onType: Populate), Order("Total", onType: Populate)),
        (Order("Amount"), Order("Total")),
        (Form("public string Note { get; set; } = \"note\";"), Form(OmitNull.Replace("Note", "Remark"))),
        (Form(Sum, "Sum = 50"), Form(Total + "public int Sum => Total;")),
        (Form(Sum, "Sum = 50"), Form(Total + "[JsonIgnore] public int Sum => Total;")),
        (Form(Sum, "Sum = 50"), Form(Total + "[JsonExtensionData] public Dictionary<string, object>? Rest { get; set; }")),
    ];

    /// <summary>Gets the other changes that must be reported.</summary>
    public static (MemberKind From, MemberKind To)[] Changes { get; } =
    [
        (Payments("int Amount"), Payments("")),
        (Payments("int Amount"), Payments("int Amount", charge: "2", refund: "1")),
        (MemberKind.Numbers with { Value = "[#, 100]" }, new("stack", "Stack<int>", "", Items)),
        (Mode(OmitDefault, "Keep, Archive"), Mode(OmitDefault, "Delete, Keep, Archive")),
        (Form(OmitDefault + Sum), Form(OmitDefault + Sum + " = 1;")),
        (Form(OmitNull), Form(OmitNull.Replace("null!", "\"note\""))),
        (Keys("string", "\"007\""), Keys("int", "")),
        (Keys("decimal", "100000.011m"), Keys("float", "")),
        (
            Form(Counts, "Counts = { [\"a\"] = 0, [\"A\"] = 0 }"),
            Form(Populate + "public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);")
        ),
        (Lines("class"), Lines("record")),
        (Fallback("refund"), Fallback("repay")),
        (Derived("Step", "Keep"), Derived("Move", "Delete, Keep")),
        (Derived("Move", "Keep"), Derived("Step", "Delete, Keep")),
        (Form(Sum, "Sum = 50"), Form("public Form(int sum) { } public int Sum { get; }")),
        (Form(Counts), Form("public Form(Dictionary<string, int>? counts) { } public Dictionary<string, int>? Counts { get; }")),
    ];

    /// <summary>Gets the changes that must not be reported. They include each remedy for a new property.</summary>
    public static (MemberKind From, MemberKind To)[] Harmless { get; } =
    [
        .. Renames.Select(static one => (one.From, one.From)),
        .. Changes.Select(static one => (one.From, one.From)),
        .. new[]
        {
            Form("public long Now => DateTime.UtcNow.Ticks;"),
            Form("public Guid Fresh { get => Guid.NewGuid(); set { } }"),
            Form("public HashSet<string> Tags { get; set; } = [];", "Tags = [\"b\", \"a\"]"),
            Form(
                "[JsonConverter(typeof(Salted))] public string Key { get; set; } = \"key\"; "
                    + "public sealed class Salted : JsonConverter<string> { "
                    + "public override string Read(ref System.Text.Json.Utf8JsonReader r, Type t, System.Text.Json.JsonSerializerOptions o) => r.GetString()![..3]; "
                    + "public override void Write(System.Text.Json.Utf8JsonWriter w, string v, System.Text.Json.JsonSerializerOptions o) => w.WriteStringValue(v + Guid.NewGuid()); }"
            ),
        }.Select(static one => (one, one)),
        (Form(Sum, "Sum = 50"), Form("public decimal Sum { get; set => field = value + 0.00m; }")),
        (Form(Sum, "Sum = 50"), Form("[JsonIgnore] " + Sum)),
        (Form(Sum), Form(OmitDefault + Sum)),
        (Form(OmitDefault + "public Guid Key { get; set; }"), Form("public Guid? Key { get; set; }")),
        (Keys("int", "7"), Keys("long", "")),
        (Mode("", "Keep"), Mode("[JsonConverter(typeof(JsonStringEnumConverter))] ", "Keep, Archive")),
        (Derived("Step", "Keep"), Derived("Move", "Keep")),
        (MemberKind.Numbers with { Value = "[#, 100]" }, new("queue", "Queue<int>", "", Items)),
        (Form(""), Form("public bool? Urgent { get; set; }")),
        (Form(""), Form("public bool Urgent { get; set; } = true;")),
        (Form(""), Form("[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Urgent { get; set; }")),
        (Form(""), Form("public Form(bool urgent = false) => Urgent = urgent; public bool Urgent { get; }")),
    ];

    private static MemberKind Payments(string parameter, string charge = "1", string refund = "2") =>
        new(
            $"Charge {charge} and Refund({parameter}) {refund}",
            "List<Payment>",
            "[new Charge(#), new Refund(100)]",
            Items,
            $"[JsonDerivedType(typeof(Charge), {charge}), JsonDerivedType(typeof(Refund), {refund})] public abstract record Payment; "
                + $"public sealed record Charge(int Amount) : Payment; public sealed record Refund({parameter}) : Payment;"
        );

    private static MemberKind Order(string name, string onProperty = "", string onType = "") =>
        new(
            $"{onType}Order with {onProperty}get-only Line({name})",
            "Order",
            "new() { Lines = { new(#) } }",
            "string.Join(',', x.Lines)",
            $"{onType}public sealed class Order {{ {onProperty}public List<Line> Lines {{ get; }} = []; }} public sealed record Line(int {name});"
        );

    private static MemberKind Mode(string attribute, string values) =>
        Form($"{attribute}public Modes Mode {{ get; set; }} public enum Modes {{ {values} }}");

    private static MemberKind Keys(string type, string key) =>
        new($"keys of {type}", $"Dictionary<{type}, int>", $"new() {{ [{key}] = # }}", Items);

    private static MemberKind Lines(string kind) =>
        new($"set of {kind}", "HashSet<Line>", "[new(), new()]", "x.Count", $"public sealed {kind} Line {{ {Sum} }}");

    private static MemberKind Fallback(string discriminator) =>
        new(
            $"{discriminator} or its base type",
            "Payment",
            "new Refund()",
            "x",
            $"[JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true), JsonDerivedType(typeof(Refund), \"{discriminator}\")] "
                + "public record Payment; public sealed record Refund : Payment;"
        );

    private static MemberKind Derived(string declared, string values) =>
        new(
            $"Move({values}) as {declared}",
            declared,
            "new Move(Modes.Keep)",
            "x",
            "[JsonDerivedType(typeof(Move), \"move\")] public record Step; "
                + $"[JsonDerivedType(typeof(Move), \"move\")] public record Move(Modes Mode) : Step; public enum Modes {{ {values} }}"
        );

    private static MemberKind Form(string members, string values = "") =>
        new(
            $"Form {{ {members} }}",
            "Form",
            $"new() {{ Id = #, {values} }}",
            "x.Id",
            $"public sealed class Form {{ public int Id {{ get; set; }} {members} }}"
        );
}
