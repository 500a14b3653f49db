using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client.Shell;

/// <summary>
/// Looks at the objects of one value while it is serialized. It refuses what JSON would lose without a trace, and decides whether the value
/// must be read back on trial: the first time that a type occurs in it, and whenever a type has members without a public setter.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Optional)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
internal sealed class ValueInspection : IDisposable
{
    private const string Optional = "A member whose metadata was trimmed is not reported.";
    private static readonly Type[] s_stacks =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    [ThreadStatic] private static ValueInspection? t_current;
    [ThreadStatic] private static ValueInspection? t_free;

    private readonly List<Type> _untried = [];
    private ConcurrentDictionary<Type, bool>? _tried;
    private ValueInspection? _outer;

    public bool NeedsTrial { get; private set; }

    /// <summary>Begins to inspect what the current thread serializes.</summary>
    /// <param name="tried">The types that were read back in earlier values of the same type.</param>
    public static ValueInspection Begin(ConcurrentDictionary<Type, bool> tried)
    {
        var inspection = t_free ?? new ValueInspection();
        (inspection._tried, inspection._outer, inspection.NeedsTrial) = (tried, t_current, false);
        t_free = null;
        return t_current = inspection;
    }

    /// <summary>Is called by the serializer before each object.</summary>
    public static void OnObject(JsonTypeInfo type, object value, bool isSettable)
    {
        if (t_current is not { } inspection) return;
        if (value.GetType() != type.Type && type.PolymorphismOptions is null)
        {
            string derived = value.GetType().Name, declared = type.Type.Name;
            throw new NotSupportedException($"An object of type {derived} would be read back as {declared}. Declare it as {derived}, "
                + $"or add [JsonDerivedType(typeof({derived}), \"{derived}\")] to {declared}.");
        }
        inspection.NeedsTrial |= !isSettable;
        if (inspection._tried!.ContainsKey(type.Type) || inspection._untried.Contains(type.Type)) return;
        CheckMembers(type);
        inspection._untried.Add(type.Type);
        inspection.NeedsTrial = true;
    }

    /// <summary>Explains what a collection of this type would lose, or returns <see langword="null"/>.</summary>
    public static string? FindLoss(Type type, JsonSerializerOptions options)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!options.TryGetTypeInfo(type, out var info) || info.Kind is not (JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary))
            return null;
        var elements = new List<Type>(type.HasElementType ? [type.GetElementType()!] : []);
        for (var own = type; own is not null; own = own.BaseType)
        {
            if (own == typeof(Stack) || (own.IsGenericType && s_stacks.Contains(own.GetGenericTypeDefinition())))
                return "is a stack, which would be read back in reverse order. Use a list.";
            if (own.Namespace?.StartsWith("System", StringComparison.Ordinal) == true) elements.AddRange(own.GenericTypeArguments);
            else if (FindDataMember(own) is { } lost)
                return $"is a collection, so its member {lost.Name} would not be stored. Put the collection into a class.";
        }
        return elements.Where(element => !element.IsAssignableTo(type)).Select(element => FindLoss(element, options))
            .FirstOrDefault(static loss => loss is not null);
    }

    /// <summary>Records that the value was read back, so that its settable types need no further trial.</summary>
    public void Succeed()
    {
        foreach (var type in _untried) _tried![type] = true;
    }

    public void Dispose()
    {
        _untried.Clear();
        (t_current, t_free, _tried, _outer) = (_outer, this, null, null);
    }

    private static void CheckMembers(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            string name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
            if (property is { Get: not null, CustomConverter: null } && FindLoss(property.PropertyType, type.Options) is { } loss)
                throw new NotSupportedException($"{type.Type.Name}.{name} {loss}");
        }
        if (type.Options.IncludeFields) return;
        foreach (var member in type.Type.GetFields(BindingFlags.Instance | BindingFlags.Public).Where(IsStored))
            if (!type.Properties.Any(property => property.Name.Equals(member.Name, StringComparison.OrdinalIgnoreCase)))
                throw new NotSupportedException($"The field {type.Type.Name}.{member.Name} would not be stored. Make it a property.");
    }

    private static MemberInfo? FindDataMember(Type collection)
    {
        const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly;
        return collection.GetProperties(Declared).Where(static p => p.SetMethod is not null && p.GetIndexParameters().Length == 0)
            .Where(static p => p.Name is not ("Count" or "Capacity"))
            .Concat<MemberInfo>(collection.GetFields(Declared)).FirstOrDefault(IsStored);
    }

    private static bool IsStored(MemberInfo member) => !member.IsDefined(typeof(JsonIgnoreAttribute));
}
