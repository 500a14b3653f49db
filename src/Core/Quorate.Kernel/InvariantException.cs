using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Quorate.Kernel;

/// <summary>Reports a violated invariant. The replica must stop, so it is never caught in order to continue (DESIGN §9.6).</summary>
internal sealed class InvariantException(string name, string detail) : Exception($"{name}: {detail}")
{
    /// <summary>The invariant's name as its protocol's Invariants.cs gives it.</summary>
    public string Name { get; } = name;
}

/// <summary>Asserts invariants, in all builds.</summary>
internal static class Invariant
{
    /// <summary>Throws <see cref="InvariantException"/> unless <paramref name="holds"/>.</summary>
    public static void That(bool holds, string name, string detail = "")
    {
        if (!holds)
            throw new InvariantException(name, detail);
    }

    /// <summary>Formats the message only on failure, so hot paths pay only for the condition.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void That(bool holds, string name, [InterpolatedStringHandlerArgument(nameof(holds))] InvariantMessageHandler detail)
    {
        if (!holds)
            Break(name, detail);
    }

    private static void Break(string name, InvariantMessageHandler detail) => throw new InvariantException(name, detail.ToString());
}

/// <summary>Formats a message only if the check fails. It has a single field, because each check adds to the caller's frame.</summary>
[InterpolatedStringHandler]
internal readonly struct InvariantMessageHandler
{
    private readonly StringBuilder? _text;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public InvariantMessageHandler(int literalLength, int formattedCount, bool holds, out bool needed)
    {
        needed = !holds;
        _text = holds ? null : new StringBuilder(literalLength + formattedCount * 8);
    }

    public void AppendLiteral(string value) => _text!.Append(value);

    public void AppendFormatted<T>(T value) => _text!.Append(CultureInfo.InvariantCulture, $"{value}");

    public void AppendFormatted<T>(T value, string? format)
        where T : IFormattable => _text!.Append(value.ToString(format, CultureInfo.InvariantCulture));

    public override string ToString() => _text?.ToString() ?? "";
}
