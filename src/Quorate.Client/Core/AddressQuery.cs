using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Keeps the client's list of member addresses current. It is repeated after each reply and on each connection.</summary>
internal sealed class AddressQuery(QueryTracker queries, MemberSession session)
    : Query(PeerRecord.Kind, PeerRecord.RequestName.ToArray(), (byte)PeerOperation.Addresses)
{
    private bool _isOpen;

    protected internal override bool WaitsForSeenVersion => false;

    public void Ask()
    {
        if (_isOpen)
            return;
        _isOpen = true;
        WaitsIndefinitely = true;
        IsLinearizable = false;
        queries.Submit(this);
    }

    /// <summary>An older member refuses the query, so its Welcome is the only source until the next connection.</summary>
    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        _isOpen = false;
        if (code != AnswerCode.Done)
            return;
        session.LearnAddresses(rest.Text());
        Ask();
    }

    protected internal override void OnUnavailable(string reason) => _isOpen = false;
}
