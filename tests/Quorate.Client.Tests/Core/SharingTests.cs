using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>A writer that becomes a reader in place (primitives.md §3).</summary>
public class SharingTests
{
    private readonly Stage _stage = new();
    private readonly HeardPlace _writer = new(),
        _reader = new();
    private readonly long _join;

    public SharingTests()
    {
        _stage.Serve();
        _stage.Core.Waiters.Enter(_writer);
        _stage.Pump();
        _join = _stage.Expect(ClientFrame.Command).Id;
        _stage.Answer(_join, Stage.Joined(5));
        _stage.Core.Waiters.Share(_writer, _reader);
        _stage.Pump();
    }

    [Fact]
    public void A_reader_that_was_a_writer_leaves_by_the_number_of_its_join()
    {
        var share = _stage.Expect(ClientFrame.Command);
        Assert.Equal((WaitQueueOperation.Share, _join), (share.Operation, share.Arguments().Int64()));
        Assert.Empty(_reader.Heard);
        _stage.Answer(share.Id, AnswerCode.Done);
        Assert.Equal(["granted 5"], _writer.Heard);
        Assert.Equal(["granted 5"], _reader.Heard);
        _stage.Core.Waiters.Leave(_writer); // it is in no line
        _stage.Core.Waiters.Leave(_reader);
        _stage.Pump();
        var leave = _stage.Expect(ClientFrame.Command);
        Assert.Equal((WaitQueueOperation.Leave, _join), (leave.Operation, leave.Arguments().Int64()));
    }

    [Fact]
    public void A_session_that_is_lost_meanwhile_takes_the_reader_with_it()
    {
        _stage.Expect(ClientFrame.Command);
        _stage.Break();
        _stage.Accept();
        _stage.Expect(ClientFrame.Hello);
        _stage.Refuse(HandshakeResult.UnknownSession);
        Assert.Equal(["lost"], _reader.Heard);
        _stage.Serve();
        _stage.ExpectNothing(); // its number means another entry in the next session
    }
}
