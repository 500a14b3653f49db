using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Quorate.Client.StateMachines;

/// <summary>Describes how a state or a command may differ from a plain object, and what to do.</summary>
/// <param name="Text">The rest of a sentence whose subject is the state machine.</param>
/// <param name="IsCertain">Whether the strict level refuses it.</param>
internal readonly record struct Hazard(string Text, bool IsCertain);

/// <summary>Finds the declarations whose meaning the encoding does not keep (state-machines.md §2).</summary>
[RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
internal static class ClassHazards
{
    public static List<Hazard> Find(Type machine, ObjectCodec[] objects) =>
        [
            .. objects
                .SelectMany(static codec => codec.Fields)
                .Select(Of)
                .OfType<Hazard>()
                .Union(new StaticObjects(machine, objects).FindHazards()),
        ];

    private static Hazard? Of(FieldInfo field)
    {
        var (type, member) = (field.DeclaringType!, ObjectCodec.MemberOf(field));
        string name = $"{type.Name}.{member.Name}";
        if (type.GetCustomAttribute<InlineArrayAttribute>() is { Length: > 1 })
            return new($"stores only the first element of the inline array {type.Name}. Use an ordinary array.", IsCertain: true);
        if (field.GetCustomAttribute<FixedBufferAttribute>() is { Length: > 1 })
            return new($"stores only the first element of the fixed-size buffer {name}. Use an ordinary array.", IsCertain: true);
        if (!IsIgnored(field) && !IsIgnored(member))
            return null;

        // On a public member, the attribute may be meant for the application's own JSON.
        return new(
            $"stores and compares {name} in spite of its [JsonIgnore]. If it is a cache, remove it, because a query must not change the state. "
                + "If it belongs to the state, keep it in a private field without that attribute.",
            IsCertain: IsIgnored(field) && !field.IsPublic
        );
    }

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always;
}
