using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;

namespace Quorate.Client;

/// <summary>
/// Inspects the objects of a value while it is serialized. It refuses data that JSON would silently lose, and decides whether the value
/// needs a trial round trip: the first time that a type occurs in it, and whenever the serializer may be unable to rebuild it.
/// </summary>
internal sealed class ValueInspection : IDisposable
{
    private const string Optional = "A member whose metadata was trimmed is not reported.";
    private static readonly Type[] s_stacks =
    [
        typeof(Stack<>),
        typeof(ConcurrentStack<>),
        typeof(ImmutableStack<>),
        typeof(IImmutableStack<>),
    ];

    private static readonly Type[] s_plainCollections =
    [
        typeof(List<>),
        typeof(HashSet<>),
        typeof(Dictionary<,>),
        typeof(IEnumerable<>),
        typeof(ICollection<>),
        typeof(IList<>),
        typeof(ISet<>),
        typeof(IDictionary<,>),
        typeof(IReadOnlyCollection<>),
        typeof(IReadOnlyList<>),
        typeof(IReadOnlyDictionary<,>),
        typeof(ImmutableArray<>),
        typeof(ImmutableList<>),
        typeof(ImmutableHashSet<>),
        typeof(ImmutableDictionary<,>),
    ];

    [ThreadStatic]
    private static ValueInspection? t_current;

    [ThreadStatic]
    private static ValueInspection? t_free;

    private readonly Dictionary<Type, bool> _untried = [];

    /// <summary>The objects of derived types that the value has, and after them those of the value that was read back.</summary>
    private readonly List<(Type Declared, Type Actual)> _derived = [];
    private int _writtenDerived;

    /// <summary>The values of shadowed members, in the same order.</summary>
    private readonly List<(MemberInfo Member, string Json)> _shadowed = [];
    private int _writtenShadowed;
    private bool _isInShadowedMember;
    private ConcurrentDictionary<Type, bool>? _tried;
    private ValueInspection? _outer;

    public bool NeedsTrial { get; private set; }

    /// <summary>Begins to inspect what the current thread serializes.</summary>
    /// <param name="tried">The types that were read back in earlier values, and whether all their collections are plain.</param>
    public static ValueInspection Begin(ConcurrentDictionary<Type, bool> tried)
    {
        var inspection = t_free ?? new ValueInspection();
        inspection._tried = tried;
        inspection._outer = t_current;
        inspection.NeedsTrial = false;
        t_free = null;
        return t_current = inspection;
    }

    /// <summary>Called by the serializer before each object.</summary>
    public static void OnObject(JsonTypeInfo type, object value, bool isSettable, MemberInfo[] shadowed)
    {
        if (t_current is not { _isInShadowedMember: false } inspection)
            return;
        foreach (var member in shadowed)
            inspection.AddShadowed(member, value, type.Options);
        bool isDerived = value.GetType() != type.Type && type.PolymorphismOptions is null;
        if (isDerived)
            inspection._derived.Add((type.Type, value.GetType()));
        bool isTried = inspection._tried!.TryGetValue(type.Type, out bool isPlain);
        inspection.NeedsTrial |= isDerived || !isSettable || !isPlain;
        if (isTried || inspection._untried.ContainsKey(type.Type))
            return;
        CheckMembers(type);
        inspection._untried[type.Type] = type.Properties.All(property => IsPlain(property.PropertyType, type.Options));
    }

    /// <summary>Determines whether a type is no collection, or one that the serializer can always rebuild.</summary>
    public static bool IsPlain(Type type, JsonSerializerOptions options)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!IsCollection(type, options))
            return true;
        if (type.IsSZArray)
            return IsPlain(type.GetElementType()!, options);
        return type.IsGenericType
            && s_plainCollections.Contains(type.GetGenericTypeDefinition())
            && type.GenericTypeArguments.All(element => element != typeof(object) && IsPlain(element, options));
    }

    /// <summary>Explains what a collection of this type would lose, or returns <see langword="null"/>.</summary>
    public static string? FindLoss(Type type, JsonSerializerOptions options)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!IsCollection(type, options))
            return null;
        var elements = new List<Type>(type.HasElementType ? [type.GetElementType()!] : []);
        for (var own = type; own is not null; own = own.BaseType)
        {
            if (own == typeof(Stack) || (own.IsGenericType && s_stacks.Contains(own.GetGenericTypeDefinition())))
                return "is a stack, which would be read back in reverse order. Use a list.";
            if (own.Namespace?.StartsWith("System", StringComparison.Ordinal) == true)
                elements.AddRange(own.GenericTypeArguments);
            else if (FindDataMember(own) is { } lost)
                return $"is a collection, so its member {lost.Name} would not be stored. Use a class that contains the collection.";
        }
        return elements
            .Where(element => !element.IsAssignableTo(type))
            .Select(element => FindLoss(element, options))
            .FirstOrDefault(static loss => loss is not null);
    }

    public void BeginTrial()
    {
        _writtenDerived = _derived.Count;
        _writtenShadowed = _shadowed.Count;
    }

    /// <summary>Refuses a shadowed member whose value differs in the value that was read back.</summary>
    public void ThrowIfShadowedMemberIsLost()
    {
        if (_writtenShadowed == 0)
            return;
        if (_shadowed[.._writtenShadowed].Except(_shadowed[_writtenShadowed..]).FirstOrDefault().Member is not { } lost)
            return;
        throw new NotSupportedException(
            $"The member {lost.DeclaringType!.Name}.{lost.Name} would not be stored, because a member of a "
                + "derived type hides it. Rename one of the two."
        );
    }

    /// <summary>Refuses an object of a derived type unless the value that was read back has it too, as with a computed property.</summary>
    public void ThrowIfDerivedTypeIsLost()
    {
        for (int i = 0; i < _writtenDerived; i++)
        {
            if (_writtenDerived + i < _derived.Count && _derived[_writtenDerived + i] == _derived[i])
                continue;
            string derived = _derived[i].Actual.Name;
            string declared = _derived[i].Declared.Name;
            throw new NotSupportedException(
                $"An object of type {derived} would be read back as {declared}. Declare it as {derived}, "
                    + $"or add [JsonDerivedType(typeof({derived}), \"{derived}\")] to {declared}."
            );
        }
    }

    /// <summary>Records that the value was read back, so that its settable types need no further trial.</summary>
    public void Succeed()
    {
        foreach (var (type, isPlain) in _untried)
            _tried![type] = isPlain;
    }

    public void Dispose()
    {
        _untried.Clear();
        _derived.Clear();
        _shadowed.Clear();
        _isInShadowedMember = false;
        t_current = _outer;
        t_free = this;
        _tried = null;
        _outer = null;
    }

    private void AddShadowed(MemberInfo member, object owner, JsonSerializerOptions options)
    {
        NeedsTrial = _isInShadowedMember = true;
        _shadowed.Add((member, ShadowedMembers.Encode(member, owner, options)));
        _isInShadowedMember = false;
    }

    private static bool IsCollection(Type type, JsonSerializerOptions options) =>
        options.TryGetTypeInfo(type, out var info) && info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
    private static void CheckMembers(JsonTypeInfo type)
    {
        if (type.Type == typeof(StringBuilder) || type.Type == typeof(Regex))
            throw new NotSupportedException($"The text of a {type.Type.Name} would not be stored. Use a string instead.");
        foreach (var property in type.Properties)
        {
            string name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
            if (
                property is { Get: not null, Set: not null, CustomConverter: null }
                && FindLoss(property.PropertyType, type.Options) is { } loss
            )
                throw new NotSupportedException($"{type.Type.Name}.{name} {loss}");
        }
        if (type.Options.IncludeFields)
            return;
        foreach (var member in type.Type.GetFields(BindingFlags.Instance | BindingFlags.Public).Where(IsStored))
            if (!type.Properties.Any(property => property.Name.Equals(member.Name, StringComparison.OrdinalIgnoreCase)))
                throw new NotSupportedException($"The field {type.Type.Name}.{member.Name} would not be stored. Make it a property.");
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Optional)]
    private static MemberInfo? FindDataMember(Type collection)
    {
        const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly;
        return collection
            .GetProperties(Declared)
            .Where(static p => p.SetMethod is not null && p.GetIndexParameters().Length == 0)
            .Where(static p => p.Name is not ("Count" or "Capacity"))
            .Concat<MemberInfo>(collection.GetFields(Declared))
            .FirstOrDefault(IsStored);
    }

    private static bool IsStored(MemberInfo member) => !member.IsDefined(typeof(JsonIgnoreAttribute));
}
