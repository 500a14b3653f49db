using System.Runtime.CompilerServices;
using Quorate;

// Members and clients both throw these exceptions, so they are defined in an assembly that both reference.
[assembly: TypeForwardedTo(typeof(QuorateException))]
[assembly: TypeForwardedTo(typeof(QuorateConfigurationException))]
