using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// A client that repeats one kind of work on its own thread, and moves its session to another member when the connection fails.
/// </summary>
internal abstract class LoadClient(int number, Ensemble ensemble, History history)
{
    protected const int TimeOut = 4000;
    private const int ThrottledPauseMillis = 100;

    /// <summary>The pause between rounds, which leaves processor time for members that restart.</summary>
    protected static readonly int PauseMillis = Amounts.Full ? 3 : 10;
    private RawSession? _session;
    private long _sessionId;
    private byte[] _password = new byte[16];
    private long _seen;
    private int _moves;
    private bool _ownsEphemeral;
    private volatile bool _stop;
    private Thread? _thread;

    protected int Number => number;
    protected History History => history;
    protected string EphemeralPath => "/alive-" + number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Runs the clients for the duration of an action.</summary>
    public static void RunDuring(LoadClient[] clients, Action action)
    {
        foreach (var client in clients)
            client.Start();
        try
        {
            action();
        }
        finally
        {
            foreach (var client in clients)
                client.Stop();
            foreach (var client in clients)
                client.Join();
        }
    }

    public void Start()
    {
        _thread = new Thread(Loop) { IsBackground = true };
        _thread.Start();
    }

    public void Stop() => _stop = true;

    public void Join()
    {
        if (_thread?.Join(30000) == false)
            history.Violations.Enqueue("worker " + number + " did not end");
        _session?.Dispose();
    }

    /// <summary>Performs one round of work. A lost connection throws, and <see cref="Loop"/> then reconnects.</summary>
    protected abstract void Round(RawSession s);

    /// <summary>Handles a lost connection, after which the outcome of the pending request is unknown.</summary>
    protected virtual void OnConnectionLost() { }

    protected static byte[] Bytes(string s) => Encoding.UTF8.GetBytes(s);

    /// <summary>Sends a request. Like ZooKeeper's own clients, it gives up after two thirds of the session timeout.</summary>
    protected Reply Call(RawSession s, int op, byte[] body)
    {
        var r = s.Call(op, body, TimeOut * 2 / 3 / 1000.0);
        _seen = Math.Max(_seen, s.LastZxid);
        return r;
    }

    protected (string Data, int Version) Get(RawSession s, string path)
    {
        var r = Call(s, Op.GetData, Op.PathWatch(path, false));
        if (r.Err != 0)
            throw new InvalidDataException("getData " + path + " answered " + r.Err);
        var j = new JuteReader(r.Body);
        var data = Encoding.UTF8.GetString(j.Buffer() ?? []);
        return (data, j.Stat().Version);
    }

    private void Loop()
    {
        while (!_stop)
        {
            if (history.IsThrottled && !Amounts.Full)
                Thread.Sleep(ThrottledPauseMillis);
            try
            {
                _session ??= Connect();
                Round(_session);
            }
            catch (Exception e) when (e is IOException or TimeoutException or SocketException)
            {
                Drop();
            }
            catch (SessionGoneException)
            {
                _sessionId = 0;
                history.CountLost();
                Drop();
            }
            catch (Exception e)
            {
                history.Violations.Enqueue("worker " + number + ": " + e.Message);
                Drop();
            }
        }
    }

    private void Drop()
    {
        _session?.Dispose();
        if (_session is not null)
            OnConnectionLost();
        _session = null;
        _moves++;
        Thread.Sleep(20);
    }

    private RawSession Connect()
    {
        var port = ensemble[(number + _moves) % ensemble.Members.Count].Port;
        var resumed = _sessionId != 0;
        var s = new RawSession(port, TimeOut, _sessionId, _password, resumed ? _seen : 0, 2.5);
        (_sessionId, _password) = (s.Handshake.SessionId, s.Handshake.Password);
        try
        {
            // A resumed session must still own its ephemeral node. A new session creates the node.
            var r = Call(s, Op.Exists, Op.PathWatch(EphemeralPath, false));
            if (resumed)
            {
                history.CountResumed();
                if (_ownsEphemeral && (r.Err != 0 || new JuteReader(r.Body).Stat().EphemeralOwner != _sessionId))
                    history.Violations.Enqueue($"session {_sessionId:x} was resumed without its ephemeral {EphemeralPath} (err {r.Err})");
            }
            else
            {
                _ownsEphemeral = false;
            }
            if (!_ownsEphemeral)
            {
                var c = Call(s, Op.Create, Op.CreateBody(EphemeralPath, [], Acl.Open, 1));
                // Error -110 means that an earlier session still owns the node, or that a create with an unknown outcome succeeded.
                _ownsEphemeral = c.Err == 0;
            }
            return s;
        }
        catch
        {
            s.Dispose();
            throw;
        }
    }
}

/// <summary>Writes its own register conditionally, and checks that each version is acknowledged once and never lost.</summary>
internal sealed class RegisterWriter(int number, Ensemble ensemble, History history) : LoadClient(number, ensemble, history)
{
    private string Path => "/register-" + Number.ToString(CultureInfo.InvariantCulture);
    private int _version = -1;
    private int _sequence;
    private bool _isOutcomeUnknown;

    protected override void Round(RawSession s)
    {
        if (_version < 0 || _isOutcomeUnknown)
        {
            _ = Call(s, Op.Sync, Op.JustPath("/"));
            var (data, version) = Get(s, Path);
            // The pending write was either applied or not. Any other version indicates a lost or an invented write.
            if (_version >= 0 && version != _version && version != _version + 1)
                History.Violations.Enqueue($"{Path} was at {_version}, one write had an unknown outcome, and is at {version} ({data})");
            (_version, _isOutcomeUnknown) = (version, false);
        }
        var value = "v" + (++_sequence).ToString(CultureInfo.InvariantCulture);
        _isOutcomeUnknown = true;
        var r = Call(s, Op.SetData, Op.SetDataBody(Path, Bytes(value), _version));
        _isOutcomeUnknown = false;
        if (r.Err != 0)
        {
            History.Violations.Enqueue($"{Path} at {_version}: the only writer was answered {r.Err}");
            _version = -1;
            return;
        }
        var stat = new JuteReader(r.Body).Stat();
        if (stat.Version != _version + 1)
            History.Violations.Enqueue($"{Path}: version {stat.Version} after {_version}");
        _version = stat.Version;
        History.Registers.Enqueue(new(Path, stat.Version, stat.Mzxid, value, History.Now));
        History.Acknowledge();
        if (Get(s, Path) is var (data2, version2) && (data2 != value || version2 != _version))
            History.Violations.Enqueue($"{Path}: read {data2} at {version2} after its own write of {value} at {_version}");
        Thread.Sleep(PauseMillis);
    }

    protected override void OnConnectionLost()
    {
        if (_isOutcomeUnknown)
            History.CountUnknown();
    }
}

/// <summary>Increments a shared counter by reading it and writing it conditionally.</summary>
internal sealed class Incrementer(int number, Ensemble ensemble, History history) : LoadClient(number, ensemble, history)
{
    private bool _isPending;
    private int _last = -1;

    protected override void Round(RawSession s)
    {
        var (data, version) = Get(s, "/counter");
        if (version < _last)
            History.Violations.Enqueue($"/counter went back from {_last} to {version} within one session");
        _last = version;
        if (data != version.ToString(CultureInfo.InvariantCulture))
            History.Violations.Enqueue($"/counter has {data} at version {version}");
        _isPending = true;
        var r = Call(s, Op.SetData, Op.SetDataBody("/counter", Bytes((version + 1).ToString(CultureInfo.InvariantCulture)), version));
        _isPending = false;
        if (r.Err == 0)
        {
            var stat = new JuteReader(r.Body).Stat();
            _last = stat.Version;
            History.Counter.Enqueue(new("/counter", stat.Version, stat.Mzxid, "", History.Now));
        }
        else if (r.Err != -103)
            History.Violations.Enqueue("/counter was answered " + r.Err);
        Thread.Sleep(PauseMillis);
    }

    protected override void OnConnectionLost()
    {
        if (_isPending)
            History.CountUnknown();
        _isPending = false;
    }
}

/// <summary>Creates sequential nodes. Each acknowledged name must be unique, and must exist at the end.</summary>
internal sealed class LogAppender(int number, Ensemble ensemble, History history) : LoadClient(number, ensemble, history)
{
    protected override void Round(RawSession s)
    {
        var r = Call(s, Op.Create, Op.CreateBody("/log/l-", Bytes("x"), Acl.Open, 2));
        if (r.Err != 0)
            throw new InvalidDataException("create in /log answered " + r.Err);
        History.Log.Enqueue(new JuteReader(r.Body).String()!);
        Thread.Sleep(PauseMillis);
    }
}

/// <summary>Competes for a lock by creating and deleting one ephemeral node, and records when it held the lock.</summary>
internal sealed class Locker(int number, Ensemble ensemble, History history) : LoadClient(number, ensemble, history)
{
    private double _from = -1;
    private double _confirmedAt;
    private long _czxid;

    protected override void Round(RawSession s)
    {
        if (_from < 0)
        {
            var r = Call(s, Op.Create2, Op.CreateBody("/lock", Bytes(Number.ToString(CultureInfo.InvariantCulture)), Acl.Open, 1));
            if (r.Err == -110)
            {
                // An earlier create of this session may have succeeded without a reply, which the node's owner shows.
                var e = Call(s, Op.Exists, Op.PathWatch("/lock", false));
                if (e.Err == 0 && new JuteReader(e.Body).Stat() is var mine && mine.EphemeralOwner == s.Handshake.SessionId)
                    (_from, _czxid, _confirmedAt) = (History.Now, mine.Czxid, History.Now);
                else
                    Thread.Sleep(5);
                return;
            }
            if (r.Err != 0)
                throw new InvalidDataException("/lock was answered " + r.Err);
            var j = new JuteReader(r.Body);
            _ = j.String();
            (_from, _czxid, _confirmedAt) = (History.Now, j.Stat().Czxid, History.Now);
            return;
        }
        for (var i = 0; i < 5; i++)
        {
            Thread.Sleep(4);
            var sentAt = History.Now;
            var e = Call(s, Op.Exists, Op.PathWatch("/lock", false));
            if (e.Err != 0 || new JuteReader(e.Body).Stat().Czxid != _czxid)
                History.Violations.Enqueue($"the lock of client {Number} (czxid {_czxid:x}) was lost while its session was alive");
            // The reply proves only that the lock was held when the request was sent.
            _confirmedAt = sentAt;
        }
        var to = History.Now;
        var (from, czxid) = (_from, _czxid);
        _from = -1;
        History.Lock.Enqueue(new(Number, czxid, from, to));
        _ = Call(s, Op.Delete, Op.PathVersion("/lock", -1));
    }

    protected override void OnConnectionLost()
    {
        // After a lost connection, the lock counts as held only until the last confirmation.
        if (_from >= 0)
            History.Lock.Enqueue(new(Number, _czxid, _from, _confirmedAt));
        _from = -1;
    }
}
