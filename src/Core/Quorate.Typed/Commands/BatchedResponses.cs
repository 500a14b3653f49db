using Quorate.Runtime.Frontends;

namespace Quorate.Typed;

/// <summary>Connects a session to the <see cref="ResponseBatch"/> of the connection that carries it (partitions.md §3.3).</summary>
internal sealed class BatchedResponses(FramedConnection client, MultiplexedConnection carrier) : ResponseBatch.Writer(carrier.Responses)
{
    /// <summary>Sends the session's output after a command was applied, either now or with the batch.</summary>
    public void OnApplied()
    {
        if (TryDefer(client.Out.Length))
            carrier.Activate();
        else
            Flush();
    }

    protected override void Flush() => client.FlushOutput();
}
