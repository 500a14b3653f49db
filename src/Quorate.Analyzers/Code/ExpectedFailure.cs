namespace Quorate.Analyzers;

/// <summary>Recognizes the ways in which a test expects an acquisition to fail. Such code never has a grant to dispose.</summary>
internal static class ExpectedFailure
{
    public static bool IsPossibleAt(IOperation result) =>
        ResultUse.IsNullTest(result) ? ExpectsNull(result.Parent!) : ExpectsException(result);

    private static bool ExpectsNull(IOperation test)
    {
        bool isTrueForNull =
            test
            is IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals }
                or IIsPatternOperation { Pattern: IConstantPatternOperation };
        if (test.Parent is IConditionalOperation { Type: null } branch)
            return Fails(isTrueForNull ? branch.WhenFalse : branch.WhenTrue);
        return test.Parent is not ILoopOperation;
    }

    private static bool ExpectsException(IOperation result)
    {
        if (
            result.Ancestors().FirstOrDefault(static parent => parent.Parent is IBlockOperation) is not { } statement
            || statement is IUsingOperation or IConditionalOperation
        )
            return false;
        if (statement.LaterStatements().FirstOrDefault() is { } next)
            return Fails(next);
        return statement.Parent!.Parent switch
        {
            ITryOperation attempt => !attempt.Catches.IsEmpty,
            IAnonymousFunctionOperation lambda => lambda.Symbol.Parameters.Length < 2, // an assertion or a mock, and not a callback of Quorate
            _ => false,
        };
    }

    private static bool Fails(IOperation? statement) =>
        statement is IBlockOperation block
            ? Fails(block.Operations.FirstOrDefault())
            : statement
                is IThrowOperation
                    or IExpressionStatementOperation { Operation: IInvocationOperation { TargetMethod.Name: "Fail" } };
}
