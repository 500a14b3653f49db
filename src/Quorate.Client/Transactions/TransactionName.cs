using System.Globalization;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A transaction that the root decides, as its user may write it down.</summary>
/// <param name="Id">The members know it by that.</param>
/// <param name="Since">A version of the root from before its decision (<see cref="TransactionOperation.Ask"/>).</param>
internal readonly record struct TransactionName(TransactionId Id, long Since)
{
    public static TransactionName Parse(string text)
    {
        string[] parts = text.Split('-');
        return parts.Length == 3 && TryRead(parts[0], out long session) && TryRead(parts[1], out long number)
            && TryRead(parts[2], out long since) ? new(new(session, number), since)
            : throw new ArgumentException($"\"{text}\" is no transaction's id: QuorateTransaction.GetIdAsync gives them out", nameof(text));
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id.Session:x}-{Id.Number:x}-{Since:x}");

    private static bool TryRead(string part, out long value) =>
        long.TryParse(part, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);
}
