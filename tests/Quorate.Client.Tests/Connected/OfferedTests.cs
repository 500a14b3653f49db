using System.Reflection;

namespace Quorate.Client.Tests.Connected;

/// <summary>
/// Public classes are for users' fakes, too: what a fake does not override throws a <see cref="NotSupportedException"/>. The real client
/// leaves nothing out.
/// </summary>
public class OfferedTests
{
    private const byte NewObject = 0x73,
        Throw = 0x7A;

    [Fact]
    public void The_client_has_everything_that_it_offers()
    {
        var real = typeof(QuorateClient).Assembly.GetTypes().Where(t => t is { IsAbstract: false, IsPublic: false } && Offers(t)).ToArray();
        Assert.True(real.Length > 20, $"{real.Length} classes were found");
        Assert.Contains(typeof(QuorateGroup).GetMethods(), IsLeftOut); // as a fake has it
        Assert.Empty(real.SelectMany(t => t.GetMethods().Where(IsLeftOut).Select(m => $"{t.Name}.{m.Name}")));
    }

    private static bool Offers(Type type)
    {
        for (var above = type.BaseType; above is not null; above = above.BaseType)
            if (above is { IsPublic: true, Namespace: nameof(Quorate) })
                return true;
        return false;
    }

    /// <summary>All that it does is to throw a new exception, and it says so in a public class.</summary>
    private static bool IsLeftOut(MethodInfo method) =>
        method is { IsVirtual: true, DeclaringType.IsPublic: true }
        && method.GetMethodBody()?.GetILAsByteArray() is [NewObject, _, _, _, _, Throw];
}
