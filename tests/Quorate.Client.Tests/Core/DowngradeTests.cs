using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests the downgrade of a writer to a reader (primitives.md §3).</summary>
public class DowngradeTests
{
    private readonly CoreHarness _harness = new();
    private readonly RecordingWaiter _writer = new(),
        _reader = new();
    private readonly long _join;

    public DowngradeTests()
    {
        _harness.Connect();
        _harness.Core.Waiters.Enter(_writer);
        _harness.Poll();
        _join = _harness.Expect(ClientFrame.Command).Id;
        _harness.Answer(_join, CoreHarness.Joined(5));
        _harness.Core.Waiters.Share(_writer, _reader);
        _harness.Poll();
    }

    [Fact]
    public void A_reader_that_was_a_writer_leaves_by_the_number_of_its_join()
    {
        var share = _harness.Expect(ClientFrame.Command);
        Assert.Equal((WaitQueueOperation.Share, _join), (share.Operation, share.Arguments().Int64()));
        Assert.Empty(_reader.Events);
        _harness.Answer(share.Id, AnswerCode.Done);
        Assert.Equal(["granted 5"], _writer.Events);
        Assert.Equal(["granted 5"], _reader.Events);
        _harness.Core.Waiters.Leave(_writer); // the writer is not in the wait queue
        _harness.Core.Waiters.Leave(_reader);
        _harness.Poll();
        var leave = _harness.Expect(ClientFrame.Command);
        Assert.Equal((WaitQueueOperation.Leave, _join), (leave.Operation, leave.Arguments().Int64()));
    }

    [Fact]
    public void The_reader_is_lost_if_the_session_is_lost_during_the_downgrade()
    {
        _harness.Expect(ClientFrame.Command);
        _harness.Disconnect();
        _harness.Accept();
        _harness.Expect(ClientFrame.Hello);
        _harness.Refuse(HandshakeResult.UnknownSession);
        Assert.Equal(["lost"], _reader.Events);
        _harness.Connect();
        _harness.ExpectNothing(); // its number would identify another entry in the next session
    }
}
