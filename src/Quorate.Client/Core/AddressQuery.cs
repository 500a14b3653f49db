using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Keeps the client's list of member addresses current. It is repeated after each reply and on each connection.</summary>
internal sealed class AddressQuery(QueryTracker queries, MemberSession session)
    : Query(PeerRecord.Kind, PeerRecord.RequestName.ToArray(), (byte)PeerOperation.Addresses)
{
    public bool IsOpen { get; private set; }

    protected internal override bool WaitsForSeenVersion => false;

    public void Ask()
    {
        if (IsOpen)
            return;
        IsOpen = true;
        WaitsIndefinitely = true;
        IsLinearizable = false;
        queries.Submit(this);
    }

    /// <summary>An older member refuses the query, so its Welcome is the only source until the next connection.</summary>
    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        IsOpen = false;
        if (code != AnswerCode.Done)
            return;
        session.LearnAddresses(rest.Text());
        Ask();
    }

    protected internal override void OnUnavailable(string reason) => IsOpen = false;
}
