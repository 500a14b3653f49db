using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Finds the part of a command at which another copy would stop, or which it would lose.</summary>
internal sealed class CommandCheck
{
    private readonly Codec _commands;
    private readonly Dictionary<string, string> _copyLackingName = [];

    public CommandCheck(MachineClass type, IEnumerable<CopyEntry> readers)
    {
        _commands = type.Commands;
        foreach (var reader in readers)
        {
            var missing = MemberNames.FindMissing(type.CommandTypes, reader.CommandTypes ?? "");
            foreach (string name in type.CommandNames.Split(' ').Except(reader.CommandNames.Split(' ')).Concat(missing))
                _copyLackingName[name] = reader.Copy.Name;
        }
    }

    /// <summary>Returns one of the <see cref="MemberNames"/> that the command needs, and a copy that lacks it.</summary>
    /// <remarks>
    /// A copy drops an unknown field that is empty, and its snapshot then gives that field its initial value. That must be the same value.
    /// </remarks>
    public (string Name, string Copy)? FindUnknown(ReadOnlySpan<byte> command)
    {
        if (_copyLackingName.Count == 0)
            return null;
        foreach (var uses in UnknownIn(command).GroupBy(static use => use.Name, static use => use.EmptyField))
            if (uses.Contains(null) || !IsRestored(command, uses.OfType<Range>()))
                return (uses.Key, _copyLackingName[uses.Key]);
        return null;
    }

    private List<Use> UnknownIn(ReadOnlySpan<byte> command)
    {
        var (uses, parents) = (new List<Use>(), new Stack<CodecMember>());
        var current = new CodecMember(typeof(object), "", _commands);
        for (var json = Codec.Read(command); json.Read(); )
        {
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                var (name, start) = (json.GetString()!, (int)json.TokenStartIndex);
                json.Read();
                current = Visit(parents.Peek(), name, Codec.IsEmpty(json) ? start..(int)json.BytesConsumed : null);
            }
            if (json.TokenType == JsonTokenType.StartObject)
                parents.Push(current);
            else if (json.TokenType == JsonTokenType.EndObject)
                current = parents.Pop();
            else if (json.TokenType == JsonTokenType.String)
                foreach (string flag in json.GetString()!.Split(", "))
                    Visit(current, flag, null);
        }
        return uses;

        CodecMember Visit(CodecMember parent, string name, Range? emptyField)
        {
            if (parent.Codec?.Members.FirstOrDefault(one => one.Name == name) is not { Owner: not null } member)
                return default; // an ordinary string, or a comparer
            if (Array.Find([$"{parent.Name}.{name}", MemberNames.ByOwner(member)], _copyLackingName.ContainsKey) is { } unknown)
                uses.Add(new(unknown, emptyField));
            return member;
        }
    }

    /// <summary>Replaces the fields with spaces, because a reference is an offset.</summary>
    private bool IsRestored(ReadOnlySpan<byte> command, IEnumerable<Range> fields)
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
            return _commands.Encode(_commands.Decode(without)).Span.SequenceEqual(command);
        }
        catch (JsonException)
        {
            return false; // the fields cannot be initialized
        }
    }

    /// <param name="Name">A name that another copy lacks.</param>
    /// <param name="EmptyField">The bytes of the field if it is null, 0 or false.</param>
    private readonly record struct Use(string Name, Range? EmptyField);
}
