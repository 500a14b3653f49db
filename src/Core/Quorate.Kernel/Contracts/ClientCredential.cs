namespace Quorate.Kernel;

/// <summary>Specifies from which of a member's secrets the key of a client was derived (secret.md §7). The values are sent.</summary>
internal enum ClientCredential : byte
{
    /// <summary>The client has no key. It may have a certificate.</summary>
    None = 0,

    /// <summary>The client has the key of the setting <c>secret</c>, and possibly others.</summary>
    Current = 1,

    /// <summary>The client has only the key of the setting <c>previousSecret</c>.</summary>
    Previous = 2,

    /// <summary>The client's member has not reported it.</summary>
    Unknown = 3,
}
