using System.Collections;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>
/// Lets System.Text.Json read the members that it writes but cannot set: private setters, read-only fields, and get-only properties that
/// return a field. Where trimming has removed the metadata, a member stays unset and <see cref="JsonValues"/> refuses the value.
/// </summary>
internal static class HiddenMembers
{
    private const string Optional = "Missing metadata only makes the serializer refuse a value that it could not read back.";
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public static void Restore(JsonTypeInfo type)
    {
        var options = type.Options;
        if (type.CreateObject is null && FindPrivateConstructor(type) is { } constructor)
            type.CreateObject = () => constructor.Invoke(null);
        foreach (var property in type.Properties)
        {
            var creation = property.ObjectCreationHandling
                ?? type.PreferredPropertyObjectCreationHandling
                ?? options.PreferredObjectCreationHandling;
            bool isIgnored = property.AttributeProvider is FieldInfo ? options.IgnoreReadOnlyFields : options.IgnoreReadOnlyProperties;
            bool isPopulated = creation == JsonObjectCreationHandling.Populate && IsCollection(property.PropertyType);
            if (property is { Get: { } get, Set: null, IsExtensionData: false } && !isIgnored && !isPopulated)
                property.Set = FindSetter(property, get);
        }
    }

    /// <summary>Finds the parameterless constructor of a type whose public constructors the serializer cannot use.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
    private static ConstructorInfo? FindPrivateConstructor(JsonTypeInfo type)
    {
        if (type.Type.IsAbstract || type.Type.GetConstructor(Instance, Type.EmptyTypes) is not { IsPublic: false } hidden)
            return null;
        if (type.Type.GetConstructors(Instance).Any(static c => c.IsDefined(typeof(JsonConstructorAttribute))))
            return null;
        bool Binds(ParameterInfo parameter) =>
            type.Properties.Any(property =>
                property.PropertyType == parameter.ParameterType
                && ((property.AttributeProvider as MemberInfo)?.Name ?? property.Name).Equals(
                    parameter.Name,
                    StringComparison.OrdinalIgnoreCase
                )
            );
        return type.Type.GetConstructors() is [var only] && only.GetParameters().All(Binds) ? null : hidden;
    }

    private static Action<object, object?>? FindSetter(JsonPropertyInfo member, Func<object, object?> get)
    {
        var property = member.AttributeProvider as PropertyInfo;
        if (property?.SetMethod is not null)
            return property.SetValue;
        var stored = member.AttributeProvider as FieldInfo ?? (property is null ? null : FindField(property));
        if (!IsCollection(member.PropertyType))
            return stored is null ? null : stored.SetValue;
        var ownership = new CollectionOwnership();
        if (stored is not null)
            return (owner, value) => SetCollection(stored, ownership, owner, value);

        // Without reflection, a get-only collection cannot be told from a computed one. Filling a computed one has no effect.
        bool isInspectable = property is not null && RuntimeFeature.IsDynamicCodeSupported;
        return isInspectable ? null : (owner, value) => TryFill(ownership.IfUnshared(get(owner)), value);
    }

    /// <summary>Finds the field that a getter returns: as it is, created on first use, or as a read-only view.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Optional)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
    public static FieldInfo? FindField(PropertyInfo property)
    {
        const byte LoadThis = 0x02;
        const byte LoadField = 0x7B;
        const byte Call = 0x28;
        const byte CallVirtual = 0x6F;
        const byte Return = 0x2A;
        const byte Duplicate = 0x25;
        const byte IfSet = 0x2D;
        var owner = property.DeclaringType!;
        if (owner.GetField($"<{property.Name}>k__BackingField", Instance) is { } backing)
            return backing;
        if (!RuntimeFeature.IsDynamicCodeSupported)
            return null;
        if (property.GetMethod?.GetMethodBody()?.GetILAsByteArray() is not [LoadThis, LoadField, _, _, _, _, .., Return] code)
            return null;
        var arguments = owner.GenericTypeArguments;
        bool isCreatedOnUse = IsCollection(property.PropertyType) && code.AsSpan(6) is [Duplicate, IfSet, ..];
        bool returnsField =
            code.Length == 7
            || isCreatedOnUse
            || (
                code is { Length: 12 }
                && code[6] is Call or CallVirtual
                && owner.Module.ResolveMethod(BitConverter.ToInt32(code, 7), arguments, null)!.Name is "AsReadOnly" or "AsEnumerable"
            );
        return returnsField ? owner.Module.ResolveField(BitConverter.ToInt32(code, 2), arguments, null) : null;
    }

    private static bool IsCollection(Type type) => type != typeof(string) && typeof(IEnumerable).IsAssignableFrom(type);

    /// <summary>Fills the owner's own collection if it can, which keeps its comparer and its subscribers.</summary>
    private static void SetCollection(FieldInfo stored, CollectionOwnership ownership, object owner, object? value)
    {
        object? present = ownership.IfUnshared(stored.GetValue(owner));
        if (TryFill(present, value) || IsViewOfAnother(present))
            return;
        if (value is null || stored.FieldType.IsInstanceOfType(value))
            stored.SetValue(owner, value);
    }

    /// <summary>Replacing such a wrapper would detach it from the collection that its owner goes on changing.</summary>
    private static bool IsViewOfAnother(object? collection) =>
        collection?.GetType().Namespace == typeof(ReadOnlyCollection<>).Namespace && collection is ICollection;

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(ICollection<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicMethods, typeof(ICollection<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
    private static bool TryFill(object? collection, object? value)
    {
        if (collection is null or Array || value is not IEnumerable items)
            return false;
        if (collection is IDictionary { IsReadOnly: false } map && value is IDictionary entries)
        {
            map.Clear();
            foreach (DictionaryEntry entry in entries)
                map[entry.Key] = entry.Value;
            return true;
        }
        if (collection is IList { IsFixedSize: false, IsReadOnly: false } list)
        {
            list.Clear();
            foreach (object? item in items)
                list.Add(item);
            return true;
        }
        var generic = Array.Find(collection.GetType().GetInterfaces(), static type =>
            type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ICollection<>)
        );
        if (generic?.GetProperty(nameof(IList.IsReadOnly))?.GetValue(collection) is not false)
            return false;
        generic.GetMethod(nameof(IList.Clear))!.Invoke(collection, null);
        var add = generic.GetMethod(nameof(IList.Add))!;
        foreach (object? item in items)
            add.Invoke(collection, [item]);
        return true;
    }
}
