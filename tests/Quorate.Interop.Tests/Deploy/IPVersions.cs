namespace Quorate.Interop.Tests.Deploy;

/// <summary>The kinds of addresses that containers have. Without <see cref="V6"/>, IPv6 is also switched off on loopback.</summary>
[Flags]
public enum IPVersions
{
    V4 = 1,
    V6 = 2,
}
