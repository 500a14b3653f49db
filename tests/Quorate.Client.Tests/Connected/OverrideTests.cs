using System.Reflection;

namespace Quorate.Client.Tests.Connected;

/// <summary>
/// Applications can derive fakes from the public classes, whose virtual methods throw <see cref="NotSupportedException"/>. The real client
/// must override all of them.
/// </summary>
public class OverrideTests
{
    private const byte NewObject = 0x73,
        Throw = 0x7A;

    [Fact]
    public void The_client_overrides_every_method_that_throws_by_default()
    {
        var real = typeof(QuorateClient)
            .Assembly.GetTypes()
            .Where(t => t is { IsAbstract: false, IsPublic: false } && DerivesFromPublicClass(t))
            .ToArray();
        Assert.True(real.Length > 20, $"{real.Length} classes were found");
        Assert.Contains(typeof(QuorateGroup).GetMethods(), OnlyThrows); // a fake inherits such methods
        Assert.Empty(real.SelectMany(t => t.GetMethods().Where(OnlyThrows).Select(m => $"{t.Name}.{m.Name}")));
    }

    private static bool DerivesFromPublicClass(Type type)
    {
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType)
            if (parent is { IsPublic: true, Namespace: nameof(Quorate) })
                return true;
        return false;
    }

    /// <summary>Returns whether a virtual method of a public class only throws a new exception.</summary>
    private static bool OnlyThrows(MethodInfo method) =>
        method is { IsVirtual: true, DeclaringType.IsPublic: true }
        && method.GetMethodBody()?.GetILAsByteArray() is [NewObject, _, _, _, _, Throw];
}
