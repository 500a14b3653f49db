using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Finds the members of base classes that a stored member hides with <see langword="new"/>. The serializer skips them.</summary>
internal static class ShadowedMembers
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member whose metadata was trimmed is not reported.")]
    public static MemberInfo[] Find(JsonTypeInfo type)
    {
        var stored = type.Properties.Where(static p => p.Get is not null).Select(static p => p.AttributeProvider).OfType<MemberInfo>();
        var shadowed = new List<MemberInfo>();
        foreach (var member in stored)
            for (var parent = member.DeclaringType!.BaseType; parent is not null; parent = parent.BaseType)
                shadowed.AddRange(
                    parent
                        .GetMember(member.Name, MemberTypes.Field | MemberTypes.Property, Declared)
                        .Where(other => IsStored(other) && HasOwnState(other, member))
                );
        return [.. shadowed];
    }

    /// <summary>Returns the JSON of a member's value, or an empty string if the serializer has no metadata for it.</summary>
    public static string Encode(MemberInfo member, object owner, JsonSerializerOptions options)
    {
        var (type, value) = member is PropertyInfo property
            ? (property.PropertyType, property.GetValue(owner))
            : (((FieldInfo)member).FieldType, ((FieldInfo)member).GetValue(owner));
        return options.TryGetTypeInfo(type, out var info) ? JsonSerializer.Serialize(value, info) : "";
    }

    private static bool IsStored(MemberInfo member) =>
        !member.IsDefined(typeof(JsonIgnoreAttribute))
        && (
            member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true }
            || member.IsDefined(typeof(JsonIncludeAttribute))
        );

    private static bool HasOwnState(MemberInfo member, MemberInfo hiding) =>
        member is not PropertyInfo property
        || (
            property.GetMethod is { } getter
            && (property.SetMethod is not null || HiddenMembers.FindField(property) is not null)
            && getter.GetBaseDefinition().MethodHandle != (hiding as PropertyInfo)?.GetMethod?.GetBaseDefinition().MethodHandle
        );
}
