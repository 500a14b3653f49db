using System.Reflection;
using Xunit.Sdk;

namespace Quorate.TestKit;

/// <summary>Adds a case to a theory like <see cref="InlineDataAttribute"/>, but only in <c>./test --full</c>.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class FullDataAttribute(params object[] arguments) : DataAttribute
{
    /// <inheritdoc/>
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => Amounts.Full ? [arguments] : [];
}
