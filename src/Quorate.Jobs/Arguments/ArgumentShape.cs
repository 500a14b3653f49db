using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Jobs;

/// <summary>
/// Describes what deserialized arguments hold at each JSON path: the kinds of the values at <c>Items[].Price</c>, and the names of an enum's
/// value at <c>Plan=2</c>. A derived type has its own paths, such as <c>Payment(card).Digits</c>. The producer stores its description in the ticket, and the worker compares it with its own.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Optional)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Optional)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Optional)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
internal sealed class ArgumentShape
{
    public const string Optional = "A member whose metadata was trimmed is not checked.";

    public const string Record = "object";
    public const string Dictionary = "dictionary";
    public const string List = "list";
    public const string Set = "set";
    public const string Stack = "stack";
    public const string Computed = "computed";

    /// <summary>A value that the application converts or discards itself, so any stored value is acceptable.</summary>
    public const string Any = "any";

    private const int MaxStoredPaths = 256;

    private static readonly Type[] s_stacks = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>)];

    private readonly QuorateClientSerializer _serializer;
    private readonly HashSet<object> _visited = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, SortedSet<string>> _kinds;
    private readonly Dictionary<string, (string Parent, JsonTypeInfo Owner, JsonPropertyInfo Property, bool IsOmitted)> _defaults = [];
    private readonly Dictionary<string, string> _discriminators;

    public ArgumentShape(QuorateClientSerializer serializer, object? arguments, Type type)
    {
        _serializer = serializer;
        bool ignoresCase = serializer.GetJsonContract(type)?.Options.PropertyNameCaseInsensitive == true;
        _kinds = new(ignoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        _discriminators = new(_kinds.Comparer);
        (Ignored, Converted) = (new(_kinds.Comparer), new(_kinds.Comparer));
        Add(arguments, type, "");
    }

    public IEqualityComparer<string> PathComparer => _kinds.Comparer;

    /// <summary>Gets the paths of objects that have fields, none of which is stored.</summary>
    public HashSet<string> Unstored { get; } = [];

    /// <summary>Gets the paths whose stored values the application discards.</summary>
    public HashSet<string> Ignored { get; }

    /// <summary>Gets the paths that a converter of the application writes. It may write one value in several ways.</summary>
    public HashSet<string> Converted { get; }

    public static string PathOf(string parent, string name) => parent.Length == 0 ? name : $"{parent}.{name}";

    public static string PathOfDerived(string path, object discriminator) => FormattableString.Invariant($"{path}({discriminator})");

    public static string NameOf(string path) => path.Length == 0 ? "the object" : path;

    public static bool IsOfFramework(Type type) =>
        type.Namespace is { } name && (name == "System" || name.StartsWith("System.", StringComparison.Ordinal));

    /// <summary>Determines whether a value is the default of a struct. Such an immutable array cannot be enumerated.</summary>
    /// <remarks>The application's <c>Equals</c> may throw for such a value, and that of an inline array always does.</remarks>
    public static bool IsUninitialized(object value) =>
        value switch
        {
            not ValueType => false,
            IComparable and not ITuple when value is Enum || IsOfFramework(value.GetType()) => value.Equals(
                RuntimeHelpers.GetUninitializedObject(value.GetType())
            ),
            _ => ArgumentLoss.FieldsOf(value.GetType()).All(field => field.GetValue(value) is not { } part || IsUninitialized(part)),
        };

    /// <summary>Gets the kinds at a path. They are empty if it holds only null, and null if the type has no such path.</summary>
    public IReadOnlySet<string>? KindsAt(string path) => _kinds.GetValueOrDefault(path);

    /// <summary>Gets the name of the property that selects the type at a path, or null if that type is not polymorphic.</summary>
    public string? DiscriminatorAt(string path) => _discriminators.GetValueOrDefault(path);

    /// <summary>Determines whether the serializer omits a value at a path.</summary>
    public bool Omits(string path) => _defaults.GetValueOrDefault(path).IsOmitted;

    /// <summary>Lists the required properties that hold null or zero, the paths of their objects, and whether the serializer omits such a value.</summary>
    /// <param name="isStored">Determines whether the JSON has a path.</param>
    public IEnumerable<(string Path, string Parent, bool IsOmitted)> FindUnset(Func<string, bool> isStored) =>
        _defaults
            .Where(one => !isStored(one.Key) && IsRequired(one.Value.Owner, one.Value.Property))
            .Select(static one => (one.Key, one.Value.Parent, one.Value.IsOmitted));

    public Dictionary<string, string> ToStored() =>
        _kinds
            .Where(static one => one.Key.Length > 0)
            .OrderBy(static one => one.Value.Count == 0)
            .Take(MaxStoredPaths)
            .ToDictionary(static one => one.Key, static one => string.Join('|', one.Value));

    private static bool IsComputed(JsonTypeInfo owner, JsonPropertyInfo property) =>
        property.Set is null && ParameterOf(owner, property) is null && !IsPopulated(owner, property);

    private static bool IsPopulated(JsonTypeInfo owner, JsonPropertyInfo property) =>
        (property.ObjectCreationHandling ?? owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling)
            == JsonObjectCreationHandling.Populate
        && !property.PropertyType.IsValueType
        && property.PropertyType != typeof(string);

    private static JsonIgnoreCondition ConditionOf(JsonTypeInfo owner, JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        ?? owner.Options.DefaultIgnoreCondition;

    private static bool IsOmitted(object owner, JsonTypeInfo contract, JsonPropertyInfo property, object? value) =>
        (value is null && ConditionOf(contract, property) == JsonIgnoreCondition.WhenWritingNull)
        || property.ShouldSerialize?.Invoke(owner, value) == false;

    private static bool IsRequired(JsonTypeInfo owner, JsonPropertyInfo property)
    {
        var parameter = ParameterOf(owner, property);
        var omitted = ConditionOf(owner, property);
        if (parameter is { HasDefaultValue: true } || omitted == JsonIgnoreCondition.WhenWritingDefault)
            return false;
        if (property.PropertyType.IsValueType)
            return Nullable.GetUnderlyingType(property.PropertyType) is null;
        return NullabilityOf(property) switch
        {
            NullabilityState.Unknown => parameter is not null && omitted == JsonIgnoreCondition.Never,
            var state => state == NullabilityState.NotNull,
        };
    }

    private static NullabilityState NullabilityOf(JsonPropertyInfo property) =>
        property.AttributeProvider switch
        {
            _ when AppContext.TryGetSwitch("System.Reflection.NullabilityInfoContext.IsSupported", out bool isSupported) && !isSupported =>
                NullabilityState.Unknown,
            PropertyInfo member => new NullabilityInfoContext().Create(member).ReadState,
            FieldInfo member => new NullabilityInfoContext().Create(member).ReadState,
            _ => NullabilityState.Unknown,
        };

    private static ParameterInfo? ParameterOf(JsonTypeInfo owner, JsonPropertyInfo property)
    {
        string name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
        return owner
            .Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(static constructor => constructor.GetParameters())
            .FirstOrDefault(parameter => name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
    }

    private static Type? InterfaceOf(Type type, Type generic) =>
        type.GetInterfaces().Prepend(type).FirstOrDefault(one => one.IsGenericType && one.GetGenericTypeDefinition() == generic);

    private static string KindOf(object collection) =>
        IsStack(collection.GetType()) ? Stack
        : InterfaceOf(collection.GetType(), typeof(ISet<>)) is null ? List
        : Set;

    private static string KindOfScalar(object value) =>
        value is Enum ? nameof(Enum)
        : value is IComparable or Uri or byte[] && IsOfFramework(value.GetType()) ? value.GetType().Name
        : Any;

    /// <summary>The serializer pushes the stored items, which reverses them.</summary>
    private static bool IsStack(Type? type) =>
        type is not null
        && (type == typeof(Stack) || (type.IsGenericType && s_stacks.Contains(type.GetGenericTypeDefinition())) || IsStack(type.BaseType));

    private SortedSet<string> At(string path) =>
        _kinds.TryGetValue(path, out var kinds) ? kinds : _kinds[path] = new(StringComparer.Ordinal);

    private void Add(object? value, Type declared, string path)
    {
        At(path);
        if (value is null)
            return;
        var contract = _serializer.GetJsonContract(Nullable.GetUnderlyingType(declared) ?? declared);
        if (contract is null or { Kind: JsonTypeInfoKind.None })
            AddScalar(value, path, contract?.Converter);
        else if (!_visited.Add(value) || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            return;
        else if (contract.Kind == JsonTypeInfoKind.Object)
            AddObject(value, contract, path);
        else
            AddCollection(value, contract, path);
    }

    private void AddScalar(object value, string path, JsonConverter? converter, bool isOfProperty = false)
    {
        if (converter is not null && !IsOfFramework(converter.GetType()))
            Converted.Add(path);
        At(path).Add(isOfProperty && value is not Enum ? Any : KindOfScalar(value));
        if (value is not Enum member)
            return;
        var type = member.GetType();
        Func<Enum, bool> isPart = type.IsDefined(typeof(FlagsAttribute)) ? member.HasFlag : member.Equals;
        At($"{path}={member:D}").UnionWith(Enum.GetNames(type).Where(name => isPart((Enum)Enum.Parse(type, name))));
    }

    private void AddObject(object value, JsonTypeInfo contract, string path)
    {
        At(path).Add(Record);
        if (contract.PolymorphismOptions is { } polymorphism)
        {
            path = AddDiscriminator(value.GetType(), contract.Type, polymorphism, path);
            contract = _serializer.GetJsonContract(value.GetType()) ?? contract;
        }
        if (
            _serializer.IsLossless
            && path.Length > 0
            && contract.Properties.All(property => IsComputed(contract, property))
            && ArgumentLoss.FieldsOf(contract.Type).Length > 0
        )
            Unstored.Add(path);
        foreach (var property in contract.Properties)
            AddProperty(value, contract, property, path);
    }

    /// <summary>A numeric discriminator is described like the value of an enum, because it can come to mean another type.</summary>
    /// <returns>The path of the object's properties.</returns>
    private string AddDiscriminator(Type type, Type declared, JsonPolymorphismOptions polymorphism, string path)
    {
        string name = _discriminators[path] = polymorphism.TypeDiscriminatorPropertyName;
        At(PathOf(path, name)).Add(Any);
        object? discriminator = polymorphism.DerivedTypes.FirstOrDefault(one => one.DerivedType == type).TypeDiscriminator;
        if (discriminator is int number)
            At(FormattableString.Invariant($"{PathOf(path, name)}={number}")).Add(type.Name);
        if (discriminator is null || type == declared)
            return path;
        path = PathOfDerived(path, discriminator);
        At(path).Add(Record);
        return path;
    }

    private void AddProperty(object owner, JsonTypeInfo contract, JsonPropertyInfo property, string parent)
    {
        string path = PathOf(parent, property.Name);
        if (property is { Get: null, Set: null })
            Ignored.Add(path);
        if (property.IsExtensionData || property.Get is null)
        {
            At(property.IsExtensionData ? parent : path).Add(Any);
            return;
        }
        if (IsComputed(contract, property))
        {
            At(path).Add(Computed);
            return;
        }
        object? value = property.Get(owner);
        if (!_defaults.ContainsKey(path) && (value is null || IsUninitialized(value)))
            _defaults[path] = (parent, contract, property, IsOmitted(owner, contract, property, value));
        if (value is not null && property.CustomConverter is not null)
            AddScalar(value, path, property.CustomConverter, isOfProperty: true);
        else
            Add(value, property.PropertyType, path);
    }

    private void AddCollection(object value, JsonTypeInfo contract, string path)
    {
        var element = InterfaceOf(contract.Type, typeof(IEnumerable<>))?.GenericTypeArguments[0] ?? typeof(object);
        if (contract.Kind == JsonTypeInfoKind.Dictionary)
        {
            At(path).Add(Dictionary);
            if ((value as IDictionary)?.Keys.Cast<object>().FirstOrDefault() is { } key)
                At(PathOf(path, "keys[]")).Add(KindOfScalar(key));
            foreach (object? entry in (value as IDictionary)?.Values ?? Array.Empty<object>())
                Add(entry, element.GenericTypeArguments.LastOrDefault() ?? element, path + "[]");
            return;
        }
        At(path).Add(KindOf(value));
        if (value is IEnumerable items && !IsUninitialized(value))
            foreach (object? item in items)
                Add(item, element, path + "[]");
    }
}
