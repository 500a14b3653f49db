using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Finds the part of a command at which another copy would stop, or which it would lose.</summary>
internal static class CommandCheck
{
    /// <summary>Returns one of the <see cref="MemberNames"/> that the command needs and the other copy lacks, or null.</summary>
    /// <remarks>
    /// A copy drops an unknown field that is empty, and its snapshot then gives that field its initial value. That must be the same value.
    /// </remarks>
    public static string? FindUnknown(Codec commands, ReadOnlySpan<byte> command, Func<string, bool> isUnknown)
    {
        var unknown = UsesIn(command).FindAll(use => isUnknown(use.Name));
        if (unknown.Find(static use => use.EmptyField is null) is { Name: { } needed })
            return needed;
        foreach (var fields in unknown.GroupBy(static use => use.Name, static use => use.EmptyField!.Value))
            if (!IsRestored(commands, command, fields))
                return fields.Key;
        return null;
    }

    private static List<Use> UsesIn(ReadOnlySpan<byte> value)
    {
        var (uses, parents, name) = (new List<Use>(), new Stack<string>(), "");
        for (var json = Codec.Read(value); json.Read(); )
        {
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                (name, int start) = (json.GetString()!, (int)json.TokenStartIndex);
                json.Read();
                uses.Add(new($"{parents.Peek()}.{name}", Codec.IsEmpty(json) ? start..(int)json.BytesConsumed : null));
            }
            if (json.TokenType == JsonTokenType.StartObject)
                parents.Push(name);
            else if (json.TokenType == JsonTokenType.EndObject)
                name = parents.Pop();
            else if (json.TokenType == JsonTokenType.String)
                uses.AddRange(json.GetString()!.Split(", ").Select(flag => new Use($"{name}.{flag}", null)));
        }
        return uses;
    }

    /// <summary>Replaces the fields with spaces, because a reference is an offset.</summary>
    private static bool IsRestored(Codec commands, ReadOnlySpan<byte> command, IEnumerable<Range> fields)
    {
        byte[] without = command.ToArray();
        foreach (var field in fields)
        {
            var (start, end) = (field.Start.Value, field.End.Value);
            var withComma =
                without[end] == ',' ? start..(end + 1)
                : without[start - 1] == ',' ? (start - 1)..end
                : field;
            without.AsSpan(withComma).Fill((byte)' ');
        }
        try
        {
            return commands.Encode(commands.Decode(without)).Span.SequenceEqual(command);
        }
        catch (JsonException)
        {
            return false; // the fields cannot be initialized
        }
    }

    /// <param name="Name">A name that the reader must know, or a string in the same form, which may be an enum value.</param>
    /// <param name="EmptyField">The bytes of the field if it is null, 0 or false.</param>
    private readonly record struct Use(string Name, Range? EmptyField);
}
