using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Quorate.Jobs;

/// <summary>Finds the static field that holds an object. A handler may compare its arguments with that field.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = ArgumentShape.Optional)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = ArgumentShape.Optional)]
internal static class StaticObjects
{
    private const BindingFlags Declared = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> s_fields = new();

    /// <summary>Searches the read-only fields in the assembly of the object's type, and the fixed lists in them.</summary>
    public static FieldInfo? FieldOf(object value) =>
        Array.Find(s_fields.GetOrAdd(value.GetType(), FieldsFor), field => Holds(field.GetValue(null), value));

    private static bool Holds(object? held, object value) =>
        held is IList { IsFixedSize: true } list and not Array { Rank: > 1 } ? list.Contains(value) : Equals(held, value);

    /// <summary>Selects the fields by their types, because reading one runs the initializers of its class.</summary>
    private static FieldInfo[] FieldsFor(Type type)
    {
        return
        [
            .. TypesOf(type.Assembly)
                .Where(static owner => !owner.ContainsGenericParameters)
                .SelectMany(static owner => owner.GetFields(Declared))
                .Where(MayHold),
        ];

        bool MayHold(FieldInfo field) =>
            field.IsInitOnly && ItemOf(field.FieldType) is var held && held.IsAssignableFrom(type) && !ArgumentShape.IsOfFramework(held);
    }

    private static Type ItemOf(Type type) =>
        type.GetElementType() ?? (type.GenericTypeArguments is [var item] && type.IsAssignableTo(typeof(IEnumerable)) ? item : type);

    private static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException incomplete)
        {
            return incomplete.Types.OfType<Type>(); // a type that cannot be loaded holds no object
        }
    }
}
