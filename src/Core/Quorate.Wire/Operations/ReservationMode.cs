namespace Quorate.Wire;

/// <summary>How a transaction uses a row that it reserves (transactions.md §6).</summary>
internal enum ReservationMode : byte
{
    /// <summary>The transaction takes turns with all others.</summary>
    Exclusive = 0,

    /// <summary>The transaction only reads the row, and shares it with others that do the same.</summary>
    Read = 1,

    /// <summary>The transaction writes the row without reading it, and shares it with others that do the same.</summary>
    Write = 2,
}
