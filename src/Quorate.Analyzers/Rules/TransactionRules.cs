namespace Quorate.Analyzers;

/// <summary>Finds calls that bypass the transaction in a function that receives one.</summary>
internal sealed class TransactionRules(OperationAnalysisContext context, Function function)
{
    private readonly List<DataAccess> _transacted = [.. DataAccess.Among(CallsOf(function)).Where(static access => !access.IsDirect)];

    public void Check()
    {
        foreach (var call in CallsOf(function))
            if (FindMistake(call) is { } rule)
                context.Report(rule, call);
    }

    /// <summary>Leaves out the nested functions that receive a transaction, because they are checked separately.</summary>
    private static IEnumerable<IInvocationOperation> CallsOf(Function function) =>
        function
            .Body.Calls()
            .Where(call =>
                !call.Ancestors()
                    .TakeWhile(parent => parent != function.Body)
                    .Any(static parent => parent.NestedFunctionSymbol()?.TakesTransaction() == true)
            );

    private DiagnosticDescriptor? FindMistake(IInvocationOperation call)
    {
        if (call.StartsTransaction())
        {
            var inner = DataAccess.Among(Function.PassedTo(call)?.Body.Own<IInvocationOperation>() ?? []);
            bool conflicts = inner.Any(write => !write.Call.IsConditional() && IsSelfConflict(write, call));
            return conflicts ? Descriptors.SelfConflict : Descriptors.NestedTransaction;
        }
        if (DataAccess.Of(call) is not { IsDirect: true } access)
            return CheckHelper(call);
        if (IsSelfConflict(access, call))
            return Descriptors.SelfConflict;
        return IsUntrackedRead(access) ? Descriptors.UntrackedRead : Descriptors.DirectCall;
    }

    private DiagnosticDescriptor? CheckHelper(IInvocationOperation call)
    {
        if (
            call.TargetMethod.TakesTransaction()
            || Function.CalledBy(call) is not { } helper
            || function.Body.Syntax.Contains(helper.Body.Syntax)
        )
            return null;
        var calls = helper.WithCallees().SelectMany(static callee => callee.Body.Calls()).ToList();
        if (calls.Exists(Api.StartsTransaction))
            return Descriptors.NestedTransaction;
        return DataAccess.Among(calls).Any(static access => access.IsDirect) ? Descriptors.DirectCall : null;
    }

    /// <summary>A test may cause a conflict in some attempts only, and adding to a set changes it only once.</summary>
    private bool IsSelfConflict(DataAccess write, IInvocationOperation place) =>
        write.IsStore
        && write.Primitive.Type?.Name is not ("QuorateSet" or "QuorateMultimap")
        && place.EnclosingFunction() == function.Body
        && place.AwaitedResult() is not null
        && _transacted.Exists(read => read.IsRead && read.Call.EndsBefore(place) && read.HasEntryOf(write) && IsRepeated(place, read));

    private static bool IsRepeated(IInvocationOperation write, DataAccess read) =>
        write.IsConditional()
            ? write.Inputs().Contains(read.Call) && write.Conditions().All(condition => condition.Inputs().Contains(read.Call))
            : !read.Call.IsConditional();

    private bool IsUntrackedRead(DataAccess read) =>
        read.IsRead
        && _transacted.Exists(write => write.IsStore && Changes(write, read) && write.Call.Influences().Contains(read.Call))
        && !MayBeGuarded(read);

    /// <summary>The length of a work queue is only ever a hint.</summary>
    private static bool Changes(DataAccess write, DataAccess read) =>
        read.Call.TargetMethod.Name == "CountAsync"
            ? write.HasPrimitiveOf(read) && !read.Primitive.Type.Is("QuorateWorkQueue")
            : write.HasEntryOf(read);

    /// <summary>
    /// A lock can make a direct read safe. So can another entry that all transactions read and write, here or in another function.
    /// </summary>
    private bool MayBeGuarded(DataAccess read) =>
        read.MayBeLocked
        || function.Symbol.Parameters is not { Length: 2 } parameters
        || parameters[1].Type.Name != nameof(CancellationToken)
        || function.Body.UsesOf(parameters[0]).Any(static use => use.Parent is not IInvocationOperation)
        || _transacted.Exists(guard => guard.IsRead && _transacted.Exists(write => !write.IsRead && write.HasPrimitiveOf(guard)));
}
