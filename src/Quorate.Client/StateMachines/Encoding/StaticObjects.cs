using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Quorate.Client.StateMachines;

/// <summary>Finds the static fields that can hold an object whose stored copy would not be equal to it.</summary>
/// <remarks>It looks only at declarations, because reading a field would run a static constructor before the application does.</remarks>
[RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
internal sealed class StaticObjects(Type machine, ObjectCodec[] objects)
{
    private const BindingFlags Instance = ObjectCodec.Declared | BindingFlags.Instance;
    private readonly HashSet<Assembly> _assemblies =
    [
        .. objects.Select(static codec => codec.Type).Where(static type => !IsLibraryType(type)).Select(static type => type.Assembly),
    ];

    public List<Hazard> FindHazards()
    {
        var unequal = Array.FindAll(objects, codec => IsCompared(codec.Type) && !CopyIsEqual(codec, []));
        if (unequal is [])
            return [];
        var hazards = new List<Hazard>();
        foreach (var field in StaticFields().Except(objects.SelectMany(static codec => codec.ConstantFields)))
        {
            if (Find(unequal, field.FieldType) is { } direct)
                hazards.Add(Describe(field, direct, isCertain: field.IsInitOnly && direct.ConstantFields is []));
            else if (
                field.IsInitOnly
                && TypesIn(field.FieldType).Select(type => Find(unequal, type)).OfType<ObjectCodec>().FirstOrDefault() is { } held
            )
                hazards.Add(Describe(field, held, isCertain: false));
        }
        return hazards;
    }

    private static Hazard Describe(FieldInfo field, ObjectCodec codec, bool isCertain) =>
        new(
            $"stores a copy of each {codec.Type.Name}, so one that comes from the static {field.DeclaringType!.Name}.{ObjectCodec.SourceNameOf(field)} "
                + "is no longer equal to the original. Store an enum or a key instead, or give the type an operator == that compares values. "
                + "If the object is never compared, replace the static with a property that creates it.",
            isCertain
        );

    private static bool IsLibraryType(Type type) => Codec.IsOpaque(type) || type.Assembly == typeof(object).Assembly;

    private static ObjectCodec? Find(ObjectCodec[] codecs, Type declared) =>
        IsLibraryType(declared) ? null : Array.Find(codecs, codec => declared.IsAssignableFrom(codec.Type));

    private static bool HasOperator(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.FlattenHierarchy)
            .Any(static one => one.Name == "op_Equality");

    private static bool HasOwnEquals(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Instance)
            .Any(static one =>
                one.Name == nameof(Equals) && !IsLibraryType(one.DeclaringType!) && !one.IsDefined(typeof(CompilerGeneratedAttribute))
            );

    /// <summary>A type that needs an assembly that is not deployed is never used, so its fields hold nothing.</summary>
    private static FieldInfo[] FieldsOf(Type type, BindingFlags flags)
    {
        try
        {
            return Array.FindAll(type.GetFields(flags), static field => !field.FieldType.IsPrimitive && !field.IsLiteral);
        }
        catch (Exception missing) when (missing is FileNotFoundException or FileLoadException or TypeLoadException)
        {
            return [];
        }
    }

    private static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            return partly.Types.OfType<Type>();
        }
    }

    private bool IsCompared(Type type) =>
        type != machine && !type.IsAssignableTo(typeof(IStateMachineCommand)) && (!type.IsValueType || HasOperator(type));

    /// <summary>A record or struct compares its fields with Equals, under which a copied collection differs.</summary>
    private bool CopyIsEqual(ObjectCodec codec, HashSet<Type> visited)
    {
        var type = codec.Type;
        if (!visited.Add(type) || (codec.ConstantFields is not [] && type.GetConstructors(Instance).All(static one => one.IsPrivate)))
            return true;
        return (type.IsValueType || HasOperator(type))
            && (
                HasOwnEquals(type)
                || codec.Fields.All(field => CopyIsEqual(Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType, visited))
            );
    }

    private bool CopyIsEqual(Type declared, HashSet<Type> visited) =>
        ScalarCodecs.Find(declared) is { IsImmutable: true }
        || (
            Array.FindAll(objects, codec => declared.IsAssignableFrom(codec.Type)) is [_, ..] all
            && all.All(codec => CopyIsEqual(codec, visited))
        );

    private IEnumerable<FieldInfo> StaticFields() =>
        _assemblies
            .SelectMany(TypesOf)
            .Union(objects.Select(static codec => codec.Type))
            .Where(static type => type.Name is not ['<', ..])
            .SelectMany(static type => FieldsOf(type, ObjectCodec.Declared | BindingFlags.Static));

    /// <summary>Lists the types of the items and fields at any depth. The limit ends the expansion of a recursive generic type.</summary>
    private List<Type> TypesIn(Type holder)
    {
        const int MaxTypes = 256;
        List<Type> types = [holder];
        for (int index = 0; index < types.Count && index < MaxTypes; index++)
            types.AddRange([.. PartsOf(types[index]).Except(types)]);
        return types;
    }

    private IEnumerable<Type> PartsOf(Type type) =>
        type.HasElementType ? [type.GetElementType()!]
        : type == machine || type.IsGenericParameter ? []
        : _assemblies.Contains(type.Assembly) ? FieldsOf(type, Instance).Select(static field => field.FieldType)
        : type.IsValueType || type.IsAssignableTo(typeof(IEnumerable)) || Codec.DefinitionOf(type) == typeof(Lazy<>)
            ? type.GenericTypeArguments
        : [];
}
