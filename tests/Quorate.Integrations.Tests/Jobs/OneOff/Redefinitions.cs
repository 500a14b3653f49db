using Quorate.TestKit.Values;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

/// <summary>Lists changes inside the type of a generated member.</summary>
internal static class Redefinitions
{
    private const string Items = "string.Join(',', x)";
    private const string Populate = "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)] ";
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
    ];

    /// <summary>Gets the other changes that must be reported.</summary>
    public static (MemberKind From, MemberKind To)[] Changes { get; } =
    [
        (Payments("int Amount"), Payments("")),
        (Payments("int Amount"), Payments("int Amount", charge: "2", refund: "1")),
        (MemberKind.Numbers with { Value = "[#, 100]" }, new("stack", "Stack<int>", "", Items)),
    ];

    /// <summary>Gets the changes that must not be reported. They include each remedy for a new property.</summary>
    public static (MemberKind From, MemberKind To)[] Harmless { get; } =
    [
        .. Renames.Select(static one => (one.From, one.From)),
        (Form(OmitNull), Form(OmitNull)),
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

    private static MemberKind Form(string members) =>
        new(
            $"Form {{ {members} }}",
            "Form",
            "new() { Id = # }",
            "x.Id",
            $"public sealed class Form {{ public int Id {{ get; set; }} {members} }}"
        );
}
