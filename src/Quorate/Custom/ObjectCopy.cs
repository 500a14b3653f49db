using System.Collections;
using System.Reflection;

namespace Quorate.Custom;

/// <summary>
/// Copies a custom primitive together with its collections, so that the members of a test cluster share its state no more than separate
/// processes would. Other objects, such as loggers and delegates, stay shared.
/// </summary>
internal sealed class ObjectCopy
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly MethodInfo s_clone = typeof(object).GetMethod(nameof(MemberwiseClone), Declared)!;

    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);

    public static T Of<T>(T original)
        where T : class => (T)new ObjectCopy().Copy(original);

    private static bool IsPartOfCollection(object value) =>
        value is Array
        || (
            value.GetType() is { Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" } type
            && (value is IEnumerable || type.DeclaringType?.IsAssignableTo(typeof(IEnumerable)) == true)
        );

    private object? CopyIfOwned(object? value) =>
        value is not null && IsPartOfCollection(value) ? _copies.GetValueOrDefault(value) ?? Copy(value) : value;

    private object Copy(object original)
    {
        object copy = _copies[original] = s_clone.Invoke(original, null)!;
        if (copy is Array { Rank: 1 } array)
            for (int i = 0; i < array.Length; i++)
                array.SetValue(CopyIfOwned(array.GetValue(i)), i);
        for (var type = copy.GetType(); type is not null; type = type.BaseType)
            foreach (var field in type.GetFields(Declared))
                field.SetValue(copy, CopyIfOwned(field.GetValue(copy)));
        return copy;
    }
}
