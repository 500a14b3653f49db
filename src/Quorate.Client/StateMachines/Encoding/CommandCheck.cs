using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Finds the part of a command at which another copy would stop, or which it would lose.</summary>
internal sealed class CommandCheck
{
    private readonly MachineClass _class;

    /// <summary>The members that a copy lacks, by their node and name, each with its description and that copy.</summary>
    private readonly Dictionary<(int Node, string Name), (string Name, string Copy)> _unknown = [];

    public CommandCheck(MachineClass type, IEnumerable<CopyEntry> readers)
    {
        _class = type;
        foreach (var reader in readers)
        foreach (var pair in UnknownTo(reader))
            _unknown[(pair.Node, pair.Name)] = ($"{pair.Parent}.{pair.Name}", reader.Copy.Name);
    }

    /// <summary>Returns a member that the command needs, and a copy that lacks it.</summary>
    /// <remarks>
    /// A copy drops an unknown field that is empty, and its snapshot then gives that field its initial value. That must be the same value.
    /// </remarks>
    public (string Name, string Copy)? FindUnknown(ReadOnlySpan<byte> command)
    {
        if (_unknown.Count == 0)
            return null;
        foreach (var uses in UsesIn(command).GroupBy(static use => use.Member, static use => use.EmptyField))
            if (_unknown.TryGetValue(uses.Key, out var unknown) && (uses.Contains(null) || !IsRestored(command, uses.OfType<Range>())))
                return unknown;
        return null;
    }

    private IEnumerable<MemberPair> UnknownTo(CopyEntry reader)
    {
        if (reader.Schema is not null)
            return _class.Schema.PairWith(reader.Schema).Where(static pair => pair.Other is null);
        var lacking = _class.CommandNames.Split(' ').Except(reader.CommandNames.Split(' ')).ToHashSet();
        return _class.Schema.PairWith(_class.Schema).Where(pair => lacking.Contains($"{pair.Parent}.{pair.Name}"));
    }

    private List<Use> UsesIn(ReadOnlySpan<byte> command)
    {
        var (uses, parents, node) = (new List<Use>(), new Stack<int>(), 0);
        for (var json = Codec.Read(command); json.Read(); )
        {
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                var (name, start) = (json.GetString()!, (int)json.TokenStartIndex);
                json.Read();
                uses.Add(new((parents.Peek(), name), Codec.IsEmpty(json) ? start..(int)json.BytesConsumed : null));
                node = _class.Schema.Find(parents.Peek(), name)?.Node ?? -1;
            }
            if (json.TokenType == JsonTokenType.StartObject)
                parents.Push(node);
            else if (json.TokenType == JsonTokenType.EndObject)
                node = parents.Pop();
            else if (json.TokenType == JsonTokenType.String)
                uses.AddRange(json.GetString()!.Split(", ").Select(flag => new Use((node, flag), null)));
        }
        return uses;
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
            return _class.Commands.Encode(_class.Commands.Decode(without)).Span.SequenceEqual(command);
        }
        catch (JsonException)
        {
            return false; // the fields cannot be initialized
        }
    }

    /// <param name="Member">A member that the reader must know, or a string, which may be an enum value.</param>
    /// <param name="EmptyField">The bytes of the field if it is null, 0 or false.</param>
    private readonly record struct Use((int Node, string Name) Member, Range? EmptyField);
}
