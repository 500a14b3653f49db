using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Sends requests to an instance of a custom primitive.</summary>
internal sealed class ConnectedCustom(DataRows rows, string name) : QuorateCustom
{
    public override string Name => name;

    public override async Task<TAnswer> AskAsync<TRequest, TAnswer>(TRequest request, CancellationToken cancellationToken = default)
    {
        var call = rows.Begin();
        rows.Values.Write(request, call.Bytes);
        call.Arguments.Sized(call.Bytes.Written);
        await rows.RunAsync(call, (DataOperation)CustomOperation.Ask, "ask", cancellationToken).ConfigureAwait(false);
        var answer = Read<TAnswer>(call);
        call.Recycle();
        return answer;
    }

    private TAnswer Read<TAnswer>(DataCall call)
    {
        var r = new ByteReader(call.Bytes.Written);
        var answer = r.Sized();
        return r.Ok ? rows.Values.Read<TAnswer>(answer, rows).Value : throw rows.Unreadable();
    }
}
