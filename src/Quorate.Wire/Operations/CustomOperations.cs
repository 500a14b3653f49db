namespace Quorate.Wire;

/// <summary>Operations on user-defined primitives. Their names have the form kind/name, and the kind contains no slash.</summary>
internal enum CustomOperation : byte
{
    /// <summary>Calls the function registered on the members. <see cref="FenceMark"/>; Sized request. Answer: Done, Sized reply.</summary>
    Ask = 1,
}
