using System.Diagnostics;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>Rows 1 to 13: valid and invalid ConnectRequests.</summary>
internal static partial class Rows
{
    private static readonly string[] Asked = ["1", "-5", "100000"];

    private static Row[] Handshake =>
        [
            Shared("1", "connect with the readOnly byte", s =>
                s.Connect(new HandshakeRequest())
                    .Connected!.Has("length", 37)
                    .Has("readOnly", 0)
                    .Has("password", "16 bytes")
                    .Has("session", "its own server's")
                    .Has("version", 0)
            ),
            Shared("2", "connect without the readOnly byte", s =>
                s.Connect(new HandshakeRequest { ReadOnly = null })
                    .Connected!.Has("length", 36)
                    .Has("readOnly", -1)
                    .Has("password", "16 bytes")
            ),
            Shared("3", "timeouts are clamped", s =>
            {
                foreach (var (asked, given) in Asked.Zip([4000, 4000, 40000]))
                    s.Connect(new HandshakeRequest { TimeOut = int.Parse(asked) }).Connected!.Has("timeOut", given);
            }),
            Shared("4", "protocolVersion 99", s =>
                s.Connect(new HandshakeRequest { Version = 99 }).Connected!.Has("outcome", "reply").Has("version", 0).Has("timeOut", 10000)
            ),
            Shared("5", "passwords of odd lengths for a new session", s =>
            {
                foreach (var p in new byte[]?[] { [], [1, 2, 3, 4, 5], null })
                    s.Connect(new HandshakeRequest { Password = p })
                        .Connected!.Has("outcome", "reply")
                        .Has("password", "16 bytes")
                        .Has("session", "its own server's");
            }),
            Shared("6", "lastZxidSeen ahead of the server", s =>
            {
                var a = s.Connect(new HandshakeRequest { LastZxid = 0x7000000000000000 });
                a.Connected!.Closed();
            }),
            Shared("7", "unknown id and wrong password", s =>
            {
                var unknown = s.Connect(
                    new HandshakeRequest { SessionId = 0x0123456789abcdef, Password = [.. Enumerable.Repeat((byte)7, 16)] }
                );
                unknown.Connected!.Has("timeOut", 0).Has("session", "0").Has("password", "16 zeros").Has("length", 37).Has("version", 0);
                unknown.ReadUntilClosed().Closed().Has("bytes", "");
                var old = s.Connect(new HandshakeRequest { SessionId = 0x0123456789abcdef, ReadOnly = null });
                old.Connected!.Has("timeOut", 0).Has("length", 36);
                old.ReadUntilClosed().Closed();
                var live = s.Session();
                var thief = live.Reconnect(password: [.. Enumerable.Repeat((byte)7, 16)]);
                thief.Connected!.Has("timeOut", 0).Has("session", "0").Has("password", "16 zeros").Has("length", 37);
                thief.ReadUntilClosed().Closed();
                live.Ping().Err(0);
            }),
            Shared("8", "the session on a second socket", s =>
            {
                var a = s.Session(30000);
                var b = a.Reconnect(timeOut: 12000);
                b.Connected!.Has("timeOut", 12000).Has("length", 37);
                s.Is("same id", b.SessionId == a.SessionId, true);
                s.Is("same password", b.Password.SequenceEqual(a.Password), true);
                a.ReadUntilClosed().Closed().Has("bytes", "");
                b.Exists(s.Root).Err(0);
            }),
            Shared("9", "reconnect after closeSession", s =>
            {
                var a = s.Session();
                a.Close().Err(0);
                a.ReadUntilClosed().Closed();
                var b = a.Reconnect();
                b.Connected!.Has("timeOut", 0).Has("session", "0").Has("password", "16 zeros");
                b.ReadUntilClosed().Closed();
            }),
            Shared("10", "first frames other than a ConnectRequest", s =>
            {
                foreach (
                    var bytes in new[]
                    {
                        RawConnection.Frame([1, 2, 3]),
                        RawConnection.Frame(new JuteWriter().Int(0).Long(0).Int(10000).Long(0).ToArray()),
                        Bytes("xxxx"),
                    }
                )
                {
                    var a = s.ConnectWithoutHandshake();
                    a.Send(bytes);
                    a.ReadUntilClosed().Closed().Has("bytes", "");
                }
            }),
            Slow("11", "nothing, two bytes, half a frame", s =>
            {
                var watch = Stopwatch.StartNew();
                var silent = s.ConnectWithoutHandshake();
                var two = s.ConnectWithoutHandshake();
                two.Send([0, 0]);
                var half = s.ConnectWithoutHandshake();
                half.Send(new HandshakeRequest().ToFrame().AsSpan(0, 20));
                foreach (var a in new[] { silent, two, half })
                    a.ReadUntilClosed(25).Closed().Has("bytes", "");
                s.Is("after 10 to 20 s", watch.Elapsed.TotalSeconds is > 9.5 and < 21, true);
            }),
            Shared("12", "requests after the ConnectRequest in one packet", s =>
            {
                var a = s.ConnectWithoutHandshake();
                a.Send(Joined(new HandshakeRequest().ToFrame(), a.Queued(Op.Exists, Op.PathWatch(s.Root, false)), a.Queued(Op.Ping, None)));
                a.ReadWelcome().Has("length", 37);
                a.Next().Has("xid", 1).Err(0);
                a.Next().Has("xid", -2).Err(0);
            }),
            Own("13", "SIGTERM and a new start", s =>
            {
                var a = s.Session(40000);
                a.Create(s.P("e"), 1).Err(0);
                s.Restart();
                a.ReadUntilClosed().Closed();
                var b = a.Reconnect();
                s.Is("same session", b.SessionId == a.SessionId, true);
                b.GetData(s.P("e")).Err(0).Has("stat.ephemeralOwner", "session a");
                b.Close().Err(0);
            }),
        ];
}
