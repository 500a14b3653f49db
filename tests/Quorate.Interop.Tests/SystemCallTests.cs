using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests;

/// <summary>Counts the system calls of a real member that depend on the number of requests, and not on time.</summary>
public sealed class SystemCallTests
{
    private const int Writes = 300,
        Requests = 2 * Writes;

    [NeedsFact(Needs.Strace)]
    public void A_request_costs_one_receive_and_one_send_and_a_write_also_one_sync()
    {
        Prerequisites.Require(Needs.Strace);
        using var ensemble = ProcessCluster.Start(1);
        using var session = new RawSession(ensemble[0].Port, 30000);
        _ = session.CallOrThrow(Op.Create, Op.CreateBody("/n", [], Acl.Open, 0));
        using var strace = ChildProcess.Start([
            "/usr/bin/strace",
            "-f",
            "-y",
            "-e",
            "trace=%network,epoll_ctl,pwrite64,fdatasync",
            "-p",
            $"{ensemble[0].Process.Pid}",
        ]);
        strace.WaitForOutput("attached");

        for (int i = 0; i < Writes; i++)
        {
            _ = session.CallOrThrow(Op.SetData, Op.SetDataBody("/n", new byte[100], -1));
            _ = session.CallOrThrow(Op.GetData, Op.PathWatch("/n", false));
        }
        strace.Signal(ChildProcess.SigTerm);
        Assert.True(strace.WaitForExit(30));

        string[] calls = strace.Error.Split('\n');
        AssertCalls(Requests, "recvfrom(", "socket:");
        AssertCalls(Requests, "sendto(", "socket:");
        AssertCalls(2 * Requests, "(", "socket:");
        AssertCalls(Writes, "pwrite64(", ".segment>");
        AssertCalls(Writes, "fdatasync(", ".segment>");

        // The margins cover a request during the attach, and the empty batch that the journal writes after a pause.
        void AssertCalls(int expected, string name, string file) =>
            Assert.InRange(
                calls.Count(call => call.Contains(name, StringComparison.Ordinal) && call.Contains(file, StringComparison.Ordinal)),
                expected * 9 / 10,
                expected * 5 / 4
            );
    }
}
