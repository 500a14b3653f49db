using System.Collections.Immutable;

namespace Quorate.Analyzers;

/// <summary>Gives expressions an identity, which is equal only if they denote the same primitive or key. Null means unknown.</summary>
/// <param name="arguments">The identities of the parameters of the calls that were followed.</param>
internal sealed class Identities(ImmutableDictionary<ISymbol, string?> arguments)
{
    private const int MaxDepth = 12;

    public static Identities Local { get; } = new(ImmutableDictionary.Create<ISymbol, string?>(SymbolEqualityComparer.Default));

    public static bool AreSame(IOperation? one, IOperation? other) => Local.Of(one) is { } identity && identity == Local.Of(other);

    /// <summary>Gets the identities inside a called function.</summary>
    public Identities Enter(IInvocationOperation call) =>
        new(
            call.Arguments.Aggregate(arguments, (known, argument) =>
                argument.Parameter is { } parameter ? known.SetItem(parameter.OriginalDefinition, Of(argument.Value)) : known
            )
        );

    public string? Of(IOperation? value, int depth = 0) =>
        value switch
        {
            null => "",
            _ when ++depth > MaxDepth => null,
            { ConstantValue.HasValue: true } => FormattableString.Invariant($"'{value.ConstantValue.Value}'"),
            IInstanceReferenceOperation => "this",
            IConversionOperation { OperatorMethod: null } conversion => Of(conversion.Operand, depth),
            IInvocationOperation call => OfCall(call, depth),
            IInterpolatedStringOperation or IInterpolatedStringContentOperation or ITupleOperation => Combine(
                value.Kind.ToString(),
                value.ChildOperations,
                depth
            ),
            IBinaryOperation binary => Combine(binary.OperatorKind.ToString(), value.ChildOperations, depth),
            _ when value.Root().UsesOf(value.Variable()).Any(Variables.IsAssigned) => null,
            ILocalReferenceOperation local => (local.LastValue() is { } first ? Of(first, depth) : null) ?? NameOf(local.Local),
            IParameterReferenceOperation { Parameter: var parameter } => arguments.TryGetValue(parameter, out string? passed)
                ? passed
                : NameOf(parameter),
            IFieldReferenceOperation field => Combine(NameOf(field.Field), [field.Instance], depth),
            IPropertyReferenceOperation { Arguments.IsEmpty: true } property => OfProperty(property, depth),
            _ => null,
        };

    private static string NameOf(ISymbol symbol) =>
        FormattableString.Invariant($"{symbol}@{symbol.Locations.FirstOrDefault()?.SourceSpan.Start}");

    private string? OfCall(IInvocationOperation call, int depth)
    {
        var method = call.TargetMethod;
        if (!call.CallsQuorate())
            return Enter(call).OfResult(Function.CalledBy(call), depth);
        if (method.Name is "FencedBy" or "WithReads" or "WithTimeout" or "KeepingTimeToLive")
            return Of(call.Instance, depth);
        bool isFactory = method.ContainingType.Is("QuorateGroup") && method.HasPrefix("Get");
        return isFactory ? Combine(method.Name, [call.Instance, call.FirstArgument()], depth) : null;
    }

    private string? OfProperty(IPropertyReferenceOperation use, int depth)
    {
        var property = use.Property;
        bool isStored =
            property.SetMethod is not null
            || property.ContainingType.GetMembers().OfType<IFieldSymbol>().Any(field => property.IsSame(field.AssociatedSymbol));
        if (isStored)
            return Combine(NameOf(property), [use.Instance], depth);
        return property is { IsVirtual: false, GetMethod: { } getter } ? OfResult(Function.Find(getter, use.Instance, use), depth) : null;
    }

    /// <summary>Identifies the result of a function that consists of one expression.</summary>
    private string? OfResult(Function? function, int depth) =>
        function?.Body.DescendantsAndSelf().OfType<IBlockOperation>().FirstOrDefault()?.Operations.FirstOrDefault()
            is IReturnOperation { ReturnedValue: { } result }
            ? Of(result, depth)
            : null;

    private string? Combine(string name, IEnumerable<IOperation?> parts, int depth)
    {
        var identities = parts.Select(part => Of(part, depth)).ToList();
        return identities.Contains(null) ? null : $"{name}({string.Join(",", identities)})";
    }
}
