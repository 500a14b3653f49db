using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Keeps a client's list of members current. It is asked again after each answer, and at each new connection.</summary>
internal sealed class AddressQuestion(QueryTracker queries, MemberSession session)
    : Question(PeerLine.Kind, PeerLine.AskedAs.ToArray(), (byte)PeerOperation.Addresses)
{
    private bool _isOpen;

    protected internal override bool IsOfLog => false;

    public void Ask()
    {
        if (_isOpen) return;
        (_isOpen, IsPatient, IsLinearizable) = (true, true, false);
        queries.Submit(this);
    }

    protected internal override void Write(ByteWriter into)
    {
        // It has no arguments.
    }

    /// <summary>An older member refuses the question. Its Welcome is then the only source, until the next connection.</summary>
    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        _isOpen = false;
        if (code != AnswerCode.Done) return;
        session.LearnAddresses(rest.Text());
        Ask();
    }

    protected internal override void OnUnavailable(string reason) => _isOpen = false;
}
