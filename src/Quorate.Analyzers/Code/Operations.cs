namespace Quorate.Analyzers;

/// <summary>Navigates the compiler's tree of operations.</summary>
internal static class Operations
{
    public static IEnumerable<IOperation> Ancestors(this IOperation operation)
    {
        for (var parent = operation.Parent; parent is not null; parent = parent.Parent)
            yield return parent;
    }

    public static IOperation Root(this IOperation operation) => operation.Ancestors().LastOrDefault() ?? operation;

    public static IMethodSymbol? NestedFunctionSymbol(this IOperation operation) =>
        (operation as IAnonymousFunctionOperation)?.Symbol ?? (operation as ILocalFunctionOperation)?.Symbol;

    public static IOperation EnclosingFunction(this IOperation operation) =>
        operation.Ancestors().FirstOrDefault(static parent => parent.NestedFunctionSymbol() is not null) ?? operation.Root();

    public static IEnumerable<IOperation> AncestorsInFunction(this IOperation operation) =>
        operation.Ancestors().TakeWhile(static parent => parent.NestedFunctionSymbol() is null);

    public static IEnumerable<IInvocationOperation> Calls(this IOperation scope) => scope.Descendants().OfType<IInvocationOperation>();

    /// <summary>Lists the operations in a scope, without those of the lambdas and local functions in it.</summary>
    public static IEnumerable<T> Own<T>(this IOperation scope)
        where T : IOperation =>
        scope.Descendants().OfType<T>().Where(inner => inner.EnclosingFunction() == scope || inner.AncestorsInFunction().Contains(scope));

    public static IEnumerable<IOperation> LaterStatements(this IOperation statement) =>
        (statement.Parent?.ChildOperations.SkipWhile(other => other != statement).Skip(1) ?? []).Where(static other =>
            other is not (ILocalFunctionOperation or IReturnOperation { IsImplicit: true })
        );

    public static bool EndsBefore(this IOperation operation, IOperation other) => operation.Syntax.Span.End < other.Syntax.Span.End;

    public static IOperation WithoutConversions(this IOperation value) =>
        value is IConversionOperation conversion ? conversion.Operand.WithoutConversions() : value;

    /// <summary>Gets the outermost expression that only passes on a task or a grant.</summary>
    public static IOperation Outermost(this IOperation value) =>
        value.Parent switch
        {
            IConversionOperation { OperatorMethod: null } or ICoalesceOperation => value.Parent.Outermost(),
            IInvocationOperation { TargetMethod.Name: "ConfigureAwait" or "WaitAsync" or "GetAwaiter" } call => call.Outermost(),
            IArgumentOperation { Parent: IInvocationOperation { TargetMethod.Name: "ConfigureAwait" } call } => call.Outermost(),
            _ => value,
        };

    /// <summary>Gets the expression that has a task's result, or null if the code does not wait for the task at this place.</summary>
    public static IOperation? AwaitedResult(this IOperation task) =>
        task.Outermost().Parent
            is { } waiting
                and (
                    IAwaitOperation
                    or IPropertyReferenceOperation { Property.Name: "Result" }
                    or IInvocationOperation { TargetMethod.Name: "GetResult" or "Wait" }
                )
            ? waiting.Outermost()
            : null;

    public static bool IsConditional(this IOperation operation) =>
        operation
            .AncestorsInFunction()
            .Any(static parent =>
                parent is IConditionalOperation or ISwitchOperation or ISwitchExpressionOperation or ILoopOperation or ICatchClauseOperation
            ) || operation.EarlierExits().Any();

    /// <summary>Lists the earlier <c>if</c> statements that can skip an operation.</summary>
    public static IEnumerable<IConditionalOperation> EarlierExits(this IOperation operation) =>
        operation
            .AncestorsInFunction()
            .SelectMany(static parent => parent.ChildOperations.OfType<IConditionalOperation>())
            .Where(test =>
                test.EndsBefore(operation)
                && test.Own<IOperation>().Any(static inner => inner is IReturnOperation or IThrowOperation or IBranchOperation)
            );
}
