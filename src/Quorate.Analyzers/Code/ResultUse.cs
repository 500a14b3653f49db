namespace Quorate.Analyzers;

/// <summary>Describes what the code does with a grant, or with the task of one.</summary>
internal sealed class ResultUse
{
    private readonly IOperation _value;
    private readonly ISymbol? _variable;

    public ResultUse(IOperation value)
    {
        _value = value;
        _variable = value.Parent switch
        {
            IVariableInitializerOperation { Parent: IVariableDeclaratorOperation declarator } => declarator.Symbol,
            ISimpleAssignmentOperation { Target: ILocalReferenceOperation target, Parent: IExpressionStatementOperation } => target.Local,
            IIsPatternOperation test => test.Pattern.DeclaredVariable(),
            _ => null,
        };
        Uses = [.. value.Root().UsesOf(_variable).Where(static use => !use.IsAssigned()).Select(Operations.Outermost)];
        var owner = value
            .Ancestors()
            .FirstOrDefault(static parent =>
                parent
                    is not (
                        IVariableInitializerOperation
                        or IVariableDeclaratorOperation
                        or IVariableDeclarationOperation
                        or IVariableDeclarationGroupOperation
                    )
            );
        UsingScope = owner switch
        {
            IUsingOperation { Body: IBlockOperation { Operations.IsEmpty: true } } => [],
            IUsingOperation statement => [statement.Body],
            IUsingDeclarationOperation declaration => [.. declaration.LaterStatements()],
            _ => null,
        };
    }

    /// <summary>Gets the uses of the local variable that holds the value.</summary>
    public List<IOperation> Uses { get; }

    /// <summary>Gets the statements after which <c>using</c> disposes the value, or null if it is not the resource of one.</summary>
    public List<IOperation>? UsingScope { get; }

    /// <summary>Gets whether <see cref="Uses"/> is complete, because the value is not returned, passed on or stored elsewhere.</summary>
    public bool IsLocal =>
        _variable is not null
        || UsingScope is not null
        || IsNullTest(_value)
        || _value.Parent is IExpressionStatementOperation or ISimpleAssignmentOperation { Target: IDiscardOperation };

    public static bool IsNullTest(IOperation use) =>
        use.Parent is IBinaryOperation or IIsTypeOperation
        || (
            use.Parent is IIsPatternOperation test
            && !test.Pattern.DescendantsAndSelf().OfType<IPatternOperation>().Any(static part => part.DeclaredVariable() is not null)
        );

    /// <summary>Determines whether a use of a grant neither releases it nor passes it to code that could.</summary>
    public static bool OnlyInspects(IOperation use) =>
        IsNullTest(use) || use.Parent is IPropertyReferenceOperation or IConversionOperation { OperatorMethod: not null };
}
