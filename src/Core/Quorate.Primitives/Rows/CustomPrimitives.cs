using System.Text;
using Quorate.Primitives.Maps;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Handles one request to a custom primitive. An exception rolls back its changes.</summary>
internal delegate byte[] CustomFunction(byte[] request, Rows rows);

/// <summary>
/// Runs custom primitives (primitives.md §11). Their functions run only at the leader, so members with a different build of a primitive, or
/// without it, still have the same rows.
/// </summary>
internal sealed class CustomPrimitives(IReadOnlyDictionary<string, CustomFunction> functions) : IPrimitive
{
    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        var mark = FenceMark.Read(ref arguments);
        if ((CustomOperation)operation == CustomOperation.Clear && rows.Level >= Since.AdministrativeDeletes)
            return Clear(mark, rows, answer);
        byte[] request = arguments.Sized().ToArray();
        var growth = operation == CustomLog.AskWithoutGrowth && rows.Level >= Since.CustomGrowthChecks ? new RowGrowth() : null;
        if (growth is null && (CustomOperation)operation != CustomOperation.Ask)
            throw new FunctionException("it can only be asked");
        var (isDiskFull, refusal) = growth is null ? (false, "") : (arguments.Bool(), arguments.Text());
        if (arguments.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (rows.IsFenced(mark))
            return AnswerCode.Fenced;
        string kind = KindOf(rows.Name);
        bool isLed = rows.HasLeader;
        Mutants.Swap(Mutant.OwnRunsEverywhere, ref isLed, true);
        if (!isLed)
            throw new FunctionException("users' own primitives need a protocol with a leader that is trusted: not totem, not pbft");
        if (!functions.TryGetValue(kind, out var function))
        {
            throw new FunctionException(
                $"no primitive \"{kind}\" is registered at the leader: add it at every member, by services.AddQuoratePrimitive"
            );
        }

        // A small request can write megabytes, so the requests that were admitted together with this one may have filled the memory.
        if (growth is null && rows.Level >= Since.CustomGrowthChecks && rows.MemoryRefusal?.Invoke() is { } full)
        {
            growth = new();
            refusal = full;
        }
        byte[] response = Run(kind, function, request, rows, growth);
        rows.Spend(0); // the function may have caught the exception for exceeding its budget
        growth?.AddResponse(response.Length);
        if (growth is not null && (growth.NetBytes > 0 || (isDiskFull && growth.WrittenBytes + response.Length > CustomLog.FullDiskBytes)))
        {
            rows.RollbackKeepingLevel();
            answer.Text(refusal);
            return AnswerCode.NoRoom;
        }
        answer.Sized(response);
        return AnswerCode.Done;
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        throw new FunctionException("a user's own primitive has no reads");

    private static AnswerCode Clear(in FenceMark mark, Rows rows, ByteWriter answer)
    {
        if (rows.IsFenced(mark))
            return AnswerCode.Fenced;
        answer.Int64(KeyedData.RemoveRange(new DataChange { Action = DataAction.RemoveRange }, rows));
        return AnswerCode.Done;
    }

    private static byte[] Run(string kind, CustomFunction function, byte[] request, Rows rows, RowGrowth? growth)
    {
        rows.Growth = growth;
        try
        {
            return function(request, rows);
        }
        catch (Exception failed) when (failed is not FunctionException)
        {
            throw new FunctionException($"the primitive \"{kind}\" failed, and nothing changed: {failed.GetType().Name}: {failed.Message}");
        }
        finally
        {
            rows.Growth = null;
        }
    }

    private static string KindOf(ReadOnlySpan<byte> name)
    {
        int slash = name.IndexOf((byte)'/');
        return Encoding.UTF8.GetString(slash < 0 ? name : name[..slash]);
    }
}
