using System.Globalization;
using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The id of a transaction that the root decides, in the form that applications store.</summary>
/// <param name="Id">The id that the members use.</param>
/// <param name="Since">A version of the root from before the decision (<see cref="TransactionOperation.Ask"/>).</param>
internal readonly record struct TransactionName(TransactionId Id, long Since)
{
    public static TransactionName Parse(string text)
    {
        string[] parts = text.Split('-');
        return
            parts.Length == 3
            && TryRead(parts[0], out long session)
            && TryRead(parts[1], out long number)
            && TryRead(parts[2], out long since)
            ? new(new(session, number), since)
            : throw new ArgumentException($"\"{text}\" is not an id from QuorateTransaction.GetIdAsync.", nameof(text));
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id.Session:x}-{Id.Number:x}-{Since:x}");

    private static bool TryRead(string part, out long value) =>
        long.TryParse(part, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);
}
