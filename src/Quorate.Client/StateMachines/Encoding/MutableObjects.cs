using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Quorate.Client.StateMachines;

/// <summary>Follows the fields of any objects, including those that could not be stored.</summary>
[RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
internal static class MutableObjects
{
    /// <summary>Returns the reachable objects that can change. The owner is returned if it is reached, but its fields are not followed.</summary>
    public static HashSet<object> ReachedFrom(IEnumerable<object?> roots, object? owner)
    {
        HashSet<object> visited = new(ReferenceEqualityComparer.Instance);
        HashSet<object> mutable = new(ReferenceEqualityComparer.Instance);
        for (var pending = new Stack<object?>(roots); pending.TryPop(out object? next); )
        {
            if (next is null or string or MemberInfo or Pointer || next.GetType().IsPrimitive || !visited.Add(next))
                continue;
            var fields = ObjectCodec
                .WithBaseTypes(next.GetType())
                .SelectMany(static type => type.GetFields(ObjectCodec.Declared | BindingFlags.Instance));
            if (next == owner || next is Array || fields.Any(static field => !field.IsInitOnly))
                mutable.Add(next);
            if (next != owner)
                foreach (object? part in next is Array items ? items.Cast<object?>() : fields.Select(field => field.GetValue(next)))
                    pending.Push(part);
        }
        return mutable;
    }
}
