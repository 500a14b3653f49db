using System.Reflection;

namespace Quorate.TestKit.Values;

internal enum Change
{
    None,

    /// <summary>Adds a number with an initializer or a default value.</summary>
    AddOptional,

    /// <summary>Adds a non-nullable string or a number that has neither.</summary>
    AddRequired,

    /// <summary>Adds a member that the constructor creates from a list of the same object.</summary>
    AddView,
    Remove,
    Rename,
    Retype,
    Reorder,
    InsertEnumValue,
}

/// <summary>Holds a generated type before and after one change, and a value of it. <see cref="TypeGenerator"/> creates it.</summary>
/// <param name="Draft">What was drawn.</param>
/// <param name="Before">The type of the old release.</param>
/// <param name="After">The type of the new release. It has the same name in another namespace.</param>
internal sealed record TypeChange(TypeDraft Draft, Type Before, Type After)
{
    public Change Change => Draft.Change;

    /// <summary>Gets what a program sees of a plain object of the new type that has the value's data.</summary>
    public string Expected => Observe(CreateValue());

    /// <summary>Returns what a program sees of a value of either type. A removed member is left out.</summary>
    public static string Observe(object value) => (string)value.GetType().GetMethod("Observe")!.Invoke(value, null)!;

    /// <summary>Creates the value, whose type is <see cref="Before"/>. Each call returns a new, equal object.</summary>
    public object CreateValue() => Before.GetMethod("Create", BindingFlags.Public | BindingFlags.Static)!.Invoke(null, null)!;

    public override string ToString() => Draft.ToString();
}
