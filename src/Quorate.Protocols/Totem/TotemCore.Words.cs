namespace Quorate.Protocols.Totem;

/// <summary>Reports protocol state to operators, using Totem's terms.</summary>
internal sealed partial class TotemCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        var ring = Ring.State.Settled;
        words.Says("phase", "operational, or looking for a ring: gather, commit, recovery", Ring.State.Phase.ToString().ToLowerInvariant());
        words.Says("members", "who is on the last ring that was installed here", ring.Members.ToString());
        words.Is("ring", "its number", (long)ring.Id.Number);
        words.Is("token.visits", "how often its token was here", ring.Visits);
        words.Is("seq", "the highest place that it gave to a message, as far as is known here", Math.Max(ring.High, ring.Token.Seq));
        words.Is("aru", "everything up to this place came here", ring.Aru);
        words.Is("epoch", "the term that its log decides in, 0 while none is planned", (long)S.Epoch);
        words.Is("log.begin", "the index that the log begins behind", S.Log.BeginIndex);
        words.Is("log.last", "the last index of the log", S.Log.Last);
        words.Is("log.durable", "the last index that survives a crash here", S.DurableIndex);
        if (!IsOpen) return;
        for (int i = 0; i < ring.Seats.Length; i++) words.Is($"held.{ring.Seats[i].Id.Value}", "the index up to which that member's disk holds the log, as far as is known here", ring.Marks[i]);
    }
}
