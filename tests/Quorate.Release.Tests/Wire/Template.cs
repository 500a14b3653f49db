using System.Buffers.Binary;

namespace Quorate.Release.Tests.Wire;

/// <summary>A recorded message, with placeholders for the values that the server chooses. README.md gives the syntax.</summary>
/// <param name="variables">The values that the server has chosen so far. A successful match adds to them.</param>
internal sealed class Template(string[] tokens, Dictionary<string, byte[]> variables)
{
    private const int VariableBytes = 8;

    /// <summary>Returns the bytes to send.</summary>
    public byte[] Render() => [.. tokens.SelectMany(token => BytesOf(token, []))];

    /// <summary>Determines whether a received frame matches, and if so, binds the variables that occur for the first time.</summary>
    public bool Matches(byte[] frame)
    {
        var bound = new Dictionary<string, byte[]>();
        if (!Matches(new Queue<string>(tokens), frame, bound))
            return false;
        foreach (var (name, value) in bound)
            variables.Add(name, value);
        return true;
    }

    public override string ToString() =>
        string.Join(
            ' ',
            tokens.Select(token => variables.TryGetValue(token, out var value) ? $"{token}={Convert.ToHexStringLower(value)}" : token)
        );

    /// <summary>Matches the tokens up to the end or to the next closing parenthesis against all of the bytes.</summary>
    private bool Matches(Queue<string> rest, ReadOnlySpan<byte> bytes, Dictionary<string, byte[]> bound)
    {
        while (rest.TryDequeue(out string? token) && token != ")")
        {
            int length = LengthOf(token, bytes);
            if (length < 0 || length > bytes.Length)
                return false;
            var field = bytes[..length];
            bytes = bytes[length..];
            bool matches = token[0] switch
            {
                '.' or '?' => true,
                '(' => Matches(rest, field[sizeof(int)..], bound),
                '$' or '%' when !variables.ContainsKey(token) && bound.TryAdd(token, field.ToArray()) => true,
                _ => field.SequenceEqual(BytesOf(token, bound)),
            };
            if (!matches)
                return false;
        }
        return bytes.IsEmpty;
    }

    private static int LengthOf(string token, ReadOnlySpan<byte> bytes) =>
        token[0] switch
        {
            '.' => bytes.Length,
            '?' => int.Parse(token[1..]),
            '(' => BinaryPrimitives.TryReadInt32LittleEndian(bytes, out int length) && length >= 0 ? sizeof(int) + length : -1,
            '$' or '~' => VariableBytes,
            '%' => sizeof(uint),
            _ => token.Length / 2,
        };

    private byte[] BytesOf(string token, Dictionary<string, byte[]> bound) =>
        token[0] switch
        {
            '$' or '%' => bound.GetValueOrDefault(token) ?? variables[token],
            '~' => [.. Enumerable.Reverse(BytesOf('$' + token[1..], bound))],
            _ => Convert.FromHexString(token),
        };
}
