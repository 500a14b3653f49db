namespace Quorate.Protocols.Totem;

/// <summary>Reports protocol state to operators, using Totem's terms.</summary>
internal sealed partial class TotemCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        var ring = Ring.State.Settled;
        words.Says("phase", "operational, or gather, commit or recovery while a ring forms",
            Ring.State.Phase.ToString().ToLowerInvariant());
        words.Says("members", "the members of the last installed ring", ring.Members.ToString());
        words.Is("ring", "the ring number", (long)ring.Id.Number);
        words.Is("token.visits", "token visits to this member on this ring", ring.Visits);
        words.Is("seq", "the highest known sequence number", Math.Max(ring.High, ring.Token.Seq));
        words.Is("aru", "all messages up to this sequence number were received", ring.Aru);
        words.Is("epoch", "the term of the current epoch, or 0 until it is planned", (long)S.Epoch);
        words.Is("log.begin", "the index after which the log starts", S.Log.BeginIndex);
        words.Is("log.last", "the last index of the log", S.Log.Last);
        words.Is("log.durable", "the last durable index", S.DurableIndex);
        if (!IsOpen) return;
        for (int i = 0; i < ring.Seats.Length; i++)
            words.Is($"held.{ring.Seats[i].Id.Value}", "the last durable index that the member reported", ring.Marks[i]);
    }
}
