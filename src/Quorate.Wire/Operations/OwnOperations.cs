namespace Quorate.Wire;

/// <summary>
/// Operations on users' own primitives. The name of one is its kind, a slash, and its name among those of its kind; a kind has no slash.
/// </summary>
internal enum OwnOperation : byte
{
    /// <summary>
    /// A <see cref="FenceMark"/>; Sized request. What it means is the function's alone, which users register at their members. Answer:
    /// Done, Sized answer.
    /// </summary>
    Ask = 1,
}
